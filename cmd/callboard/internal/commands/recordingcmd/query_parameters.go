package recordingcmd

import (
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/sorting"
)

// fileParameters are the values of --vary that a recording keeps.
type fileParameters struct {
	ofRun    map[string]any // set if run made the recording
	ofWorlds recording.Parameters
}

// storedParameters has the parameters of each file of a query.
type storedParameters map[*recording.File]fileParameters

// readParameters reads the parameters of all files, since the first row needs the names of all columns.
func (q *querier) readParameters() {
	q.parameters = storedParameters{}
	for _, source := range q.files {
		if source.File.Format() == recording.Bag { // it has none, and finding its map is slow
			continue
		}
		var stored fileParameters
		if trial, _ := source.File.Trial(); trial != nil { // identifyRun reports the error
			stored.ofRun = trial.Parameters
		}
		files, _ := source.File.World() // scenario.Resolve reports the error
		var err error
		if stored.ofWorlds, err = files.Parameters(); err != nil {
			q.env.Say(q.env.Stderr, "callboard query: warning: %s: the parameters are unknown: %v", source.File.Name(), err)
		}
		q.parameters[source.File] = stored
	}
}

// names returns the names of all parameters, in the order of their columns.
func (s storedParameters) names() []string {
	all := map[string]any{}
	for _, stored := range s {
		maps.Copy(all, stored.ofRun)
		for world := range stored.ofWorlds {
			maps.Copy(all, stored.of(world))
		}
	}
	return sortParameters(all)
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
	values := map[string]any{}
	disputed := map[string]bool{}
	for _, source := range q.current.Sources {
		stored := q.parameters[source.File.Whole()]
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
		q.warn(fmt.Sprintf("the files disagree on %s in world %s, so it is left out; add --per-file", name, world))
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

// withParameterNames appends the last headings of the CSV of rules.
func (q *querier) withParameterNames(header []string) []string {
	if !q.perWorld {
		return header
	}
	return slices.Concat(header, q.parameters.names())
}

// withParameters appends the last cells of a CSV row of rules.
func (q *querier) withParameters(cells []string, values map[string]any) []string {
	for _, cell := range parameterCells(q.withParameterNames(nil), values) {
		cells = append(cells, cell.CSVText())
	}
	return cells
}
