package recordingcmd

import (
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
)

// fileParameters are the values of --vary that a recording keeps.
type fileParameters struct {
	ofRun    map[string]any // set if run made the recording
	ofWorlds recording.Parameters
}

// storedParameters has the parameters of all files of a query.
type storedParameters struct {
	byFile   map[*recording.File]fileParameters // nil until they are read
	names    []string                           // in the order of their columns
	axes     sweepAxes
	hasSeeds bool

	study          study // without results
	hasListedStudy bool
}

// readParameters reads the parameters of all files once, since the first row needs the names of all columns.
func (q *querier) readParameters() {
	s := &q.parameters
	if s.byFile != nil {
		return
	}
	s.byFile = map[*recording.File]fileParameters{}
	all := map[string]any{}
	for _, source := range q.files {
		var stored fileParameters
		if trial, _ := source.File.Trial(); trial != nil { // addMeasured reports the error
			stored.ofRun = trial.Parameters
			s.hasSeeds = true
			s.axes.add(trial.Sweep.Axes)
			s.study.add(source.File.Name(), trial, "", experiment.Measured{})
		}
		var err error
		if stored.ofWorlds, err = source.File.Parameters(); err != nil {
			q.env.Say(q.env.Stderr, "callboard query: warning: %s: the parameters are unknown: %v", source.File.Name(), err)
		}
		maps.Copy(all, stored.ofRun)
		for world := range stored.ofWorlds {
			maps.Copy(all, stored.of(world))
		}
		s.byFile[source.File] = stored
	}
	s.names = s.axes.sortNames(sortParameters(all))
}

// sortParameters returns the names of parameters, the team first.
func sortParameters(parameters map[string]any) []string {
	names := sorting.Keys(parameters)
	if i := slices.Index(names, experiment.TeamParameter); i > 0 {
		names = slices.Insert(slices.Delete(names, i, i+1), 0, experiment.TeamParameter)
	}
	return names
}

func (p fileParameters) of(world string) map[string]any {
	values := map[string]any{}
	for name, value := range p.ofWorlds[world] {
		values[name] = value
	}
	maps.Copy(values, p.ofRun)
	return values
}

// parametersOf returns the parameters of a world of the current run. It leaves out
// those on which the run's files disagree.
func (q *querier) parametersOf(world string) map[string]any {
	q.readParameters()
	values := map[string]any{}
	disputed := map[string]bool{}
	for _, source := range q.current.Sources {
		stored := q.parameters.byFile[source.File]
		if len(q.current.Sources) > 1 {
			stored.ofRun = nil // as in recordedTrial
		}
		for name, value := range stored.of(world) {
			if earlier, isKnown := values[name]; isKnown && earlier != value {
				disputed[name] = true
			}
			values[name] = value
		}
	}
	for _, name := range sorting.Keys(disputed) {
		delete(values, name)
		q.warnOnce(fmt.Sprintf("the files disagree on %s in world %s, so it is left out; add --per-file", name, world))
	}
	return values
}

// parameterCells returns a cell for each name. It is empty if the parameter has no value.
func parameterCells(names []string, values map[string]any) (cells []experiment.Cell) {
	for _, name := range names {
		text := experiment.Cell{Value: values[name]}.Text()
		cells = append(cells, experiment.Cell{Name: name, Value: experiment.Setting(text)})
	}
	return cells
}

// runValues are the parameters, the seed and the experiment in a row of rules, of episodes or of a condition's summary.
type runValues struct {
	Parameters map[string]any `json:"parameters,omitempty"`
	Seed       *uint64        `json:"seed,omitempty"`
	Experiment int            `json:"experiment,omitempty"` // from 1, if there are several
}

// namesRuns reports whether such rows have runValues, since they can be from different runs.
func (q *querier) namesRuns() bool {
	return q.several || q.hasTrials || q.origins.hasTrials || q.perWorld
}

// valuesOf returns the runValues of a world of the current run.
func (q *querier) valuesOf(world string) (values runValues) {
	if !q.namesRuns() {
		return values
	}
	values.Parameters = q.parametersOf(world)
	if trial, _ := recordedTrial(q.current); trial != nil { // a cell is empty without it
		values.Seed = &trial.Seed
		values.Experiment = q.parameters.study.numberOf(trial)
	}
	return values
}

func (q *querier) valuesOfPart(part judgedPart) runValues {
	return q.valuesOf(onlyWorld(part.Verdict.Robots))
}

// valueCells returns the last cells of a row. Their names are the same for all rows.
func (q *querier) valueCells(values runValues) []experiment.Cell {
	if !q.namesRuns() {
		return nil
	}
	q.readParameters()
	cells := parameterCells(q.parameters.names, values.Parameters)
	if q.parameters.hasSeeds {
		cells = append(cells, experiment.Cell{Name: "seed", Value: values.Seed})
	}
	if q.parameters.study.hasSeveral() {
		cells = append(cells, experimentCell(values.Experiment))
	}
	return cells
}

// valueColumns returns the names of the valueCells.
func (q *querier) valueColumns() (names []string) {
	for _, cell := range q.valueCells(runValues{}) {
		names = append(names, cell.Name)
	}
	return names
}

// listExperiments prints once what the numbers of the experiments in runValues stand for.
func (q *querier) listExperiments() {
	s := &q.parameters
	if !q.namesRuns() || s.hasListedStudy {
		return
	}
	s.hasListedStudy = true
	q.readParameters()
	if !s.study.hasSeveral() {
		return
	}
	for i, e := range s.study.experiments {
		q.env.Say(q.env.Stderr, "callboard query: experiment %d: %s", i+1, safetext.Line(e.description()))
	}
}
