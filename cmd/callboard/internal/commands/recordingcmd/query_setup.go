package recordingcmd

import (
	"context"
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/setup"
	"callboard/internal/sorting"
)

// warnOfSetup prints the warnings about the set-up of the current run.
func (q *querier) warnOfSetup(ctx context.Context, recordings []scenario.Recording) error {
	facts := setup.Facts{Config: q.scenario.Config}
	for _, sub := range q.asked {
		facts.Conditions = append(facts.Conditions, setup.Condition{Label: "condition", Text: sub.Condition})
		for _, name := range sorting.Keys(sub.Select) {
			facts.Conditions = append(facts.Conditions, setup.Condition{Label: "--select " + name, Text: sub.Select[name]})
		}
	}
	for _, rule := range q.flagRules {
		facts.Conditions = append(facts.Conditions, setup.Condition{Label: "--" + string(rule.Expect), Text: rule.When})
	}
	if q.measures != nil {
		for _, measure := range q.measures.asked {
			facts.Conditions = append(facts.Conditions, setup.Condition{Label: "--measure " + measure.Name, Text: measure.Expression})
		}
	}
	if q.inputs.World != "" {
		facts.Floors = []setup.Floor{scenario.Floor(q.scenario.World)}
	} else {
		for _, r := range recordings {
			facts.Floors = append(facts.Floors, q.env.Scenarios.RecordedFloor(r.File))
		}
	}
	warnings := slices.Concat(cmdconfig.StartWarnings(facts.Floors), scenario.RecordedWarnings(ctx, facts, recordings))
	if q.number == 0 { // a table is in use if any run has its robot
		warnings = append(warnings, scenario.UnusedTableWarnings(ctx, q.scenario.Config, q.files, nil)...)
	}
	return q.env.Problems(q.env.Fresh(warnings))
}
