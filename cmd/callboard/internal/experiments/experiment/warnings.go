package experiment

import (
	"fmt"
	"hash/crc64"
	"regexp"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/experiments/clips"
)

// maxWarnings bounds the warnings of single trials that a sweep repeats.
const maxWarnings = 20

// warnings collects what a user should know about a sweep, without keeping its results.
type warnings struct {
	config       *Config
	ofWorld      []string
	ofSettings   []string
	ofTrials     []string
	omitted      int // warnings of trials beyond maxWarnings
	deletedClips int
	hadValue     map[string]bool // by measure
	combinations map[int]*combinationTrace
}

// combinationTrace condenses the judged trials of a combination.
type combinationTrace struct {
	runs        int
	firstDigest string
	seedsMatter bool
	checksum    uint64 // of all digests and measures
}

func newWarnings(c *Config, ofWorld []string) warnings {
	return warnings{config: c, ofWorld: ofWorld, hadValue: map[string]bool{}, combinations: map[int]*combinationTrace{}}
}

// add takes a result and the index of its combination.
func (w *warnings) add(combination int, e *Experiment, r *Result) {
	for _, text := range e.warnings {
		if !slices.Contains(w.ofSettings, text) {
			w.ofSettings = append(w.ofSettings, text)
		}
	}
	for _, text := range slices.Concat(r.LostClips, r.Warnings) {
		if len(r.Combination) > 0 && strings.HasPrefix(text, "seed ") {
			text = r.Combination.String() + " " + text
		}
		switch {
		case slices.Contains(w.ofTrials, text) || slices.Contains(w.ofWorld, text):
		case w.mergeFilling(text):
		case len(w.ofTrials) < maxWarnings:
			w.ofTrials = append(w.ofTrials, text)
		default:
			w.omitted++
		}
	}
	for name, statistics := range r.Measures {
		w.hadValue[name] = w.hadValue[name] || statistics != nil
	}
	if !r.Judged() {
		return
	}
	trace := w.combinations[combination]
	if trace == nil {
		trace = &combinationTrace{firstDigest: r.Digest}
		w.combinations[combination] = trace
	}
	trace.runs++
	trace.seedsMatter = trace.seedsMatter || r.Digest != trace.firstDigest
	text := r.Digest
	for _, cell := range r.ValueCells(w.config.Measures) {
		text += " " + cell.Text()
	}
	trace.checksum = crc64.Update(trace.checksum, crc64.MakeTable(crc64.ISO), []byte(text))
}

// fillingWarning matches a warning about a window. Its groups are the text before the robots, and the duration.
var fillingWarning = regexp.MustCompile(`^(.* is still filling) \([^;]*; (?:up to )?(\S+ s)\)$`)

// mergeFilling merges a warning about a window into an earlier one that differs only in its robots,
// as it does for each team size. It reports whether there was one.
func (w *warnings) mergeFilling(text string) bool {
	const general = "$1 (several robots; up to $2)"
	if !fillingWarning.MatchString(text) {
		return false
	}
	merged := fillingWarning.ReplaceAllString(text, general)
	for i, earlier := range w.ofTrials {
		if fillingWarning.ReplaceAllString(earlier, general) == merged {
			w.ofTrials[i] = merged
			return true
		}
	}
	return false
}

func (w *warnings) list() []string {
	all := slices.Clone(w.ofSettings)
	if w.deletedClips > 0 {
		all = append(all, clips.Deleted(w.deletedClips))
	}
	all = append(all, w.ofTrials...)
	if w.omitted > 0 {
		all = append(all, fmt.Sprintf("%d more are not shown; --json without --summary or --per-robot lists the warnings of each run", w.omitted))
	}
	if w.config.Recording == nil { // nothing changes its readings
		all = append(all, w.idleSeeds()...)
		all = append(all, w.idleVariables()...)
	}
	for _, m := range w.config.Measures {
		if len(w.combinations) > 0 && !w.hadValue[m.Name] {
			all = append(all, NoValueWarning(m.Name))
		}
	}
	return all
}

// idleSeeds warns of combinations whose seeds all gave the same readings.
func (w *warnings) idleSeeds() []string {
	advice := "use --scatter, sensor noise, or CALLBOARD_SEED in the controller"
	if w.config.Stage != nil {
		advice = "use CALLBOARD_SEED in the controller" // Stage's sensor noise repeats
	}
	var idle []int
	for index, trace := range w.combinations {
		if trace.runs > 1 && !trace.seedsMatter {
			idle = append(idle, index)
		}
	}
	axes := w.config.Axes()
	switch {
	case len(idle) == 0:
		return nil
	case len(axes) == 0:
		return []string{fmt.Sprintf("the seeds made no difference: all %d runs had the same readings; %s", w.combinations[0].runs, advice)}
	}
	example := combinationAt(axes, slices.Min(idle))
	return []string{fmt.Sprintf("the seeds made no difference in %d of %d combinations, such as %s; %s", len(idle), len(w.combinations), example, advice)}
}

// idleVariables warns of each variable whose values all gave the same results.
func (w *warnings) idleVariables() (all []string) {
	stride := 1 // between combinations that differ by one value of the variable
	for _, v := range slices.Backward(w.config.Vary) {
		compared := false
		differs := false
		for index, trace := range w.combinations {
			isFirstValue := index/stride%len(v.Values) == 0
			if previous := w.combinations[index-stride]; !isFirstValue && previous != nil {
				compared = true
				differs = differs || previous.checksum != trace.checksum
			}
		}
		switch {
		case !compared || differs:
		case w.config.IsInFiles(v.Name):
			all = append(all, fmt.Sprintf("--vary %s made no difference, although the files use ${%[1]s}", v.Name))
		case w.config.Controller != "": // else the caller has warned
			all = append(all, fmt.Sprintf("--vary %s made no difference; if the controller's command has $%[1]s, put the command in single quotes", v.Name))
		}
		stride *= len(v.Values)
	}
	return all
}
