package recordingcmd

import (
	"fmt"
	"maps"
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/safetext"
)

// printMeasured prints the rows of all runs, and then the outcomes of rules.
func (q *querier) printMeasured() error {
	m := q.measures
	out := cmdresults.NewResultRows(q.env, q.json, q.csv)
	m.numberExperiments()
	printRows := q.printRows
	if m.isSummary {
		printRows = q.printStatistics
	}
	if err := printRows(out); err != nil {
		return err
	}
	notes := q.env.Stderr
	if out.IsTable() && len(m.verdicts) > 0 {
		notes = q.env.Stdout
		fmt.Fprintln(notes)
	}
	for _, line := range m.verdicts {
		fmt.Fprintln(notes, line)
	}
	for _, note := range m.study.notes() {
		q.env.Say(q.env.Stderr, "callboard query: %s", safetext.Line(note))
	}
	return q.saveSummaryPlot()
}

func (q *querier) printRows(out *cmdresults.ResultRows) error {
	m := q.measures
	parameters := q.parameterNames()
	for _, row := range m.rows {
		cells := row.identityCells(parameters)
		if out.IsTable() {
			cells = q.tableIdentityCells(&row.recordedRun, parameters)
		}
		if m.perRobot {
			cells = append(cells, row.Cells(m.asked, m.rules)...)
		} else {
			cells = append(cells, row.Cells(m.asked, nil)[1:]...) // without the robot
			cells = append(cells, experiment.ArrivalCells(experiment.Goals(m.rules), row.rules)...)
		}
		if q.hasTrials && !out.IsTable() { // last, because scripts may count the columns
			cells = append(cells, experiment.Cell{Name: trialColumn, Value: *row.Trial})
		}
		if m.study.hasSeveral() && !out.IsTable() {
			cells = append(cells, experimentCell(row.Experiment))
		}
		if err := out.Add(row.record(m.perRobot), cells); err != nil {
			return err
		}
	}
	return out.End(nil)
}

// parameterNames returns the parameters that some row has, in the order of their columns.
func (q *querier) parameterNames() []string {
	used := map[string]any{}
	for _, row := range q.measures.rows {
		maps.Copy(used, row.Parameters)
	}
	return q.parameters.axes.sortNames(sortParameters(used))
}

// identityCells returns the first columns of CSV.
func (r *recordedRun) identityCells(parameters []string) []experiment.Cell {
	return slices.Concat(
		[]experiment.Cell{{Name: "file", Value: r.File}, {Name: "world", Value: r.World}},
		parameterCells(parameters, r.Parameters),
		[]experiment.Cell{{Name: "seed", Value: r.Seed}, {Name: "outcome", Value: string(r.Outcome)}, {Name: "source", Value: r.Source}},
	)
}

// tableIdentityCells returns the first columns of a table: those that tell its rows apart, and
// those of run's table if run made a recording.
func (q *querier) tableIdentityCells(r *recordedRun, parameters []string) (cells []experiment.Cell) {
	if q.hasTrials {
		cells = append(cells, cmdresults.Heading(trialColumn, *r.Trial))
	}
	if q.apart && q.several {
		cells = append(cells, experiment.Cell{Name: "file", Value: r.File})
	}
	if q.measures.study.hasSeveral() {
		cells = append(cells, experimentHeading(r.Experiment))
	}
	if q.perWorld {
		cells = append(cells, experiment.Cell{Name: "world", Value: r.World})
	}
	if q.perWorld || q.parameters.hasSeeds {
		cells = append(cells, parameterCells(parameters, r.Parameters)...)
	}
	if q.parameters.hasSeeds {
		cells = append(cells, experiment.Cell{Name: "seed", Value: r.Seed}, experiment.Cell{Name: "outcome", Value: string(r.Outcome)})
	}
	return cells
}

// record returns the row for JSON, with the keys that run prints.
func (r *measuredRow) record(perRobot bool) any {
	if perRobot {
		return r
	}
	return struct {
		recordedRun
		Distance   *float64 `json:"distance"`
		Collisions *int     `json:"collisions"`
		experiment.Measured
		Rules []experiment.RuleResult `json:"rules"`
	}{r.recordedRun, r.Distance, r.Collisions, r.Measured, r.rules}
}
