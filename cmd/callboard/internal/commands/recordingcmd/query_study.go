package recordingcmd

import (
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/phrase"
	"callboard/internal/sorting"
)

const experimentColumn = "experiment"

// study sorts the recordings of run into experiments. An experiment has one set of settings, one
// version of each file, and so one checksum for each slot.
type study struct {
	experiments []*recordedExperiment
	numbers     map[string]int // by checksum, from 1
}

// recordedExperiment is the runs of one experiment.
type recordedExperiment struct {
	sweep   recording.Sweep
	runs    []recordedResult
	filled  map[string]bool   // the slots that have a checksum
	sources recording.Sources // of all its runs
}

type recordedResult struct {
	experiment.Result
	file string
}

// add takes the recording of a run, and what the query has found in it.
func (s *study) add(file string, trial *recording.Trial, outcome experiment.Outcome, measured experiment.Measured) {
	names := sweepAxes(trial.Sweep.Axes).sortNames(sortParameters(trial.Parameters))
	result := experiment.Result{
		World: trial.World, Combination: combinationOf(names, trial.Parameters), Seed: trial.Seed,
		Digest: trial.Digest, Outcome: outcome, Measured: measured,
	}
	if s.numbers == nil {
		s.numbers = map[string]int{}
	}
	if s.numbers[trial.Experiment] == 0 {
		s.numbers[trial.Experiment] = s.place(trial, slotOf(trial, result.Combination))
	}
	e := s.experiments[s.numbers[trial.Experiment]-1]
	e.runs = append(e.runs, recordedResult{result, file})
}

// slotOf names the runs of an experiment that have the same files. Those of 0.9 and earlier, which lack Sources, did not depend on the seed.
func slotOf(trial *recording.Trial, combination experiment.Combination) string {
	slot := fmt.Sprintf("%q %q", trial.World, combination)
	if trial.Sources == nil {
		return slot
	}
	return fmt.Sprint(slot, " ", trial.Seed)
}

// place returns the number of the experiment that takes a new checksum of a slot.
func (s *study) place(trial *recording.Trial, slot string) int {
	i := slices.IndexFunc(s.experiments, func(e *recordedExperiment) bool { return e.fits(trial) && !e.filled[slot] })
	if i < 0 {
		i = len(s.experiments)
		s.experiments = append(s.experiments, &recordedExperiment{sweep: trial.Sweep, filled: map[string]bool{}, sources: recording.Sources{}})
	}
	s.experiments[i].filled[slot] = true
	maps.Copy(s.experiments[i].sources, trial.Sources)
	return i + 1
}

// fits reports whether a run has the experiment's settings, and none of its files was edited in between.
func (e *recordedExperiment) fits(trial *recording.Trial) bool {
	return e.sweep.Settings == trial.Sweep.Settings && e.sources.AgreeWith(trial.Sources)
}

func (s *study) hasSeveral() bool { return len(s.experiments) > 1 }

// numberOf returns the experiment of a run that was added, or 0 if there is only one.
func (s *study) numberOf(trial *recording.Trial) int {
	if !s.hasSeveral() {
		return 0
	}
	return s.numbers[trial.Experiment]
}

// duration returns the length in s that all runs were to have, or 0.
func (s *study) duration() float64 {
	if len(s.experiments) == 0 {
		return 0
	}
	first := s.experiments[0].sweep.Duration
	if slices.ContainsFunc(s.experiments, func(e *recordedExperiment) bool { return e.sweep.Duration != first }) {
		return 0
	}
	return first
}

// hasUntil reports whether runs may have ended before their duration.
func (s *study) hasUntil() bool {
	return slices.ContainsFunc(s.experiments, func(e *recordedExperiment) bool { return e.sweep.HasUntil })
}

// notes returns what each of several experiments is, and the warnings about their results.
func (s *study) notes() (all []string) {
	for i, e := range s.experiments {
		prefix := ""
		if s.hasSeveral() {
			prefix = fmt.Sprintf("experiment %d: ", i+1)
			all = append(all, prefix+e.description())
		}
		for _, warning := range e.warnings() {
			all = append(all, "warning: "+prefix+warning)
		}
	}
	return all
}

func (e *recordedExperiment) description() string {
	text := fmt.Sprintf("%s, such as %s", phrase.Plural(len(e.runs), "run"), e.runs[0].file)
	if e.sweep.Settings != "" {
		text += ": " + e.sweep.Settings
	}
	return text
}

// warnings returns those of run for each world, and one about a seed that was run twice.
func (e *recordedExperiment) warnings() (all []string) {
	runs := sorting.SortedStableFunc(slices.Values(e.runs), func(a, b recordedResult) int {
		return sweepAxes(e.sweep.Axes).compare(a.Combination, b.Combination)
	})
	worlds := map[string]*experiment.Influence{}
	for i := range runs {
		run := &runs[i].Result
		if worlds[run.World] == nil {
			worlds[run.World] = &experiment.Influence{}
		}
		worlds[run.World].Add(run)
	}
	for _, world := range sorting.Keys(worlds) {
		for _, warning := range worlds[world].Warnings(e.sweep) {
			if len(worlds) > 1 {
				warning = world + ": " + warning
			}
			all = append(all, warning)
		}
	}
	return append(all, e.repeatedSeed()...)
}

// repeatedSeed warns of the first seed that has two files. Nothing in them shows whether the
// controller's code was edited in between.
func (e *recordedExperiment) repeatedSeed() []string {
	files := map[string]string{}
	for _, run := range e.runs {
		name := run.World + " " + run.Name()
		if earlier, isRepeated := files[name]; isRepeated {
			return []string{fmt.Sprintf("%s and %s have the same settings and seed, so they count as two runs of one experiment; "+
				"if the controller was edited in between, query them separately", earlier, run.file)}
		}
		files[name] = run.file
	}
	return nil
}

// numberExperiments gives each row of a run its experiment, if there are several.
func (m *queryMeasures) numberExperiments() {
	for i := range m.rows {
		if row := &m.rows[i]; row.stored != nil {
			row.Experiment = m.study.numberOf(row.stored)
		}
	}
}

// experimentCell is empty for a recording that is not from run.
func experimentCell(number int) experiment.Cell {
	if number == 0 {
		return experiment.Cell{Name: experimentColumn}
	}
	return experiment.Cell{Name: experimentColumn, Value: number}
}

func experimentHeading(number int) experiment.Cell {
	return cmdresults.Heading(experimentColumn, experimentCell(number).Value)
}
