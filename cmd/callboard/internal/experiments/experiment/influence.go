package experiment

import (
	"fmt"
	"hash/crc64"
	"slices"

	"callboard/bridge/recording"
	"callboard/internal/sorting"
)

// Influence finds the seeds and variables that made no difference to the results of a sweep.
// The zero value is ready.
type Influence struct {
	traces        []*combinationTrace // in the order of their first results
	byCombination map[string]*combinationTrace
}

// combinationTrace condenses the judged trials of a combination.
type combinationTrace struct {
	combination Combination
	runs        int
	firstDigest string
	seedsMatter bool
	checksum    uint64 // of all seeds, digests and measures, in any order
}

// Add takes a result. It ignores one that was not judged.
func (in *Influence) Add(r *Result) {
	if !r.Judged() {
		return
	}
	trace := in.traceOf(r)
	trace.runs++
	trace.seedsMatter = trace.seedsMatter || r.Digest != trace.firstDigest
	text := fmt.Sprint(r.Seed, " ", r.Digest)
	for _, name := range sorting.Keys(r.Measures) {
		text += fmt.Sprint(" ", r.Measures[name])
	}
	trace.checksum += crc64.Checksum([]byte(text), crc64.MakeTable(crc64.ECMA))
}

func (in *Influence) traceOf(r *Result) *combinationTrace {
	key := r.Combination.key()
	if trace := in.byCombination[key]; trace != nil {
		return trace
	}
	if in.byCombination == nil {
		in.byCombination = map[string]*combinationTrace{}
	}
	trace := &combinationTrace{combination: r.Combination, firstDigest: r.Digest}
	in.byCombination[key] = trace
	in.traces = append(in.traces, trace)
	return trace
}

// Warnings lists what made no difference to the results so far.
func (in *Influence) Warnings(sweep recording.Sweep) []string {
	all := in.idleSeeds(sweep)
	for _, axis := range slices.Backward(sweep.Axes) {
		switch {
		case axis.Name == TeamParameter || !in.isIdle(axis.Name):
		case axis.IsInFiles:
			all = append(all, fmt.Sprintf("--vary %s made no difference, although the files use ${%[1]s}", axis.Name))
		case sweep.HasController: // else run has warned at its start
			all = append(all, fmt.Sprintf("--vary %s made no difference; if the controller's command has $%[1]s, put the command in single quotes", axis.Name))
		}
	}
	return all
}

// idleSeeds warns of combinations whose seeds all gave the same readings.
func (in *Influence) idleSeeds(sweep recording.Sweep) []string {
	advice := "use --scatter, sensor noise, or CALLBOARD_SEED in the controller"
	if sweep.IsStage {
		advice = "use --scatter, or CALLBOARD_SEED in the controller" // the sensor noise of Stage 4.3 repeats
	}
	idle := slices.DeleteFunc(slices.Clone(in.traces), func(t *combinationTrace) bool { return t.runs < 2 || t.seedsMatter })
	if len(idle) == 0 {
		return nil
	}
	first := idle[0]
	if len(first.combination) == 0 {
		return []string{fmt.Sprintf("the seeds made no difference: all %d runs had the same readings; %s", first.runs, advice)}
	}
	return []string{fmt.Sprintf("the seeds made no difference in %d of %d combinations, such as %s; %s", len(idle), len(in.traces), first.combination, advice)}
}

// isIdle reports whether some combinations differ only in a variable, and all those gave the same results.
func (in *Influence) isIdle(variable string) (wasCompared bool) {
	checksums := map[string]uint64{} // by the other parameters
	for _, trace := range in.traces {
		others := trace.combination.Without(variable).key()
		earlier, hasEarlier := checksums[others]
		if hasEarlier && earlier != trace.checksum {
			return false
		}
		wasCompared = wasCompared || hasEarlier
		checksums[others] = trace.checksum
	}
	return wasCompared
}
