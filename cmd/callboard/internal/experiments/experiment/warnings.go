package experiment

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/cmd/callboard/internal/scenarios/stagecfg"
	"callboard/internal/problem"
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
	influence    Influence
}

func newWarnings(c *Config, ofWorld []string) warnings {
	return warnings{config: c, ofWorld: ofWorld, hadValue: map[string]bool{}}
}

// add takes a result and its experiment.
func (w *warnings) add(e *Experiment, r *Result) {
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
	w.influence.Add(r)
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

// Unseeded warns of random numbers that some versions of Stage repeat, unless each seed has its own layout.
func (c *Config) Unseeded(version stagecfg.Version) (all problem.List) {
	if len(c.Seeds) == 1 || c.Scatter {
		return nil
	}
	for _, variant := range c.Variants {
		if variant.BySeed != nil {
			continue
		}
		for _, warning := range stagecfg.UnseededIn(variant.Scenario.World, version) {
			if !slices.Contains(all, warning) {
				all = append(all, warning)
			}
		}
	}
	return all
}

func (w *warnings) ofStageVersion() []string {
	if w.config.Stage == nil {
		return nil
	}
	version, isKnown := w.config.Stage.Version()
	if !isKnown {
		return nil
	}
	return warningTexts(w.config.Unseeded(version))
}

func (w *warnings) list() []string {
	all := slices.Clone(w.ofSettings)
	if w.deletedClips > 0 {
		all = append(all, clips.Deleted(w.deletedClips))
	}
	all = append(all, w.ofStageVersion()...)
	all = append(all, w.ofTrials...)
	if w.omitted > 0 {
		all = append(all, fmt.Sprintf("%d more are not shown; --json without --summary or --per-robot lists the warnings of each run", w.omitted))
	}
	if w.config.Recording == nil { // nothing changes its readings
		all = append(all, w.influence.Warnings(w.config.Describe())...)
	}
	for _, m := range w.config.Measures {
		if len(w.influence.traces) > 0 && !w.hadValue[m.Name] {
			all = append(all, NoValueWarning(m.Name))
		}
	}
	return all
}
