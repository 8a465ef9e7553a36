package recordingcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/sorting"
)

// rowGroup is the rows that --summary joins.
type rowGroup struct {
	groupKey
	combination experiment.Combination
	rows        []*measuredRow
}

// groupKey is what the rows of a group have in common.
type groupKey struct {
	experiment               int
	world, parameters, robot string
}

// groupSummary is a rowGroup in JSON.
type groupSummary struct {
	Robot      string `json:"robot,omitempty"`
	Experiment int    `json:"experiment,omitempty"` // from 1, if there are several
	experiment.Summary
	// These hide the Summary's fields, and are nil if the group has no verdicts of its own.
	Passed       *int                 `json:"passed"`
	PassInterval *experiment.Interval `json:"pass_interval"`
}

// printStatistics prints what run --summary does, with each row of the measures as a run.
func (q *querier) printStatistics(out *cmdresults.ResultRows) error {
	m := q.measures
	goals := experiment.Goals(m.rules)
	groups := q.groupRows()
	hasWorlds := slices.ContainsFunc(groups, func(g *rowGroup) bool { return g.world != groups[0].world })
	for _, g := range groups {
		s := q.summarise(g)
		cells := s.Cells(m.asked, goals)
		if out.IsTable() {
			cells = cmdresults.SummaryTableCells(&s, m.asked, goals)
		}
		data := groupSummary{Robot: g.robot, Experiment: g.experiment, Summary: s}
		if m.showsPasses() {
			data.Passed = &s.Passed
			data.PassInterval = s.PassInterval
		} else {
			cells = slices.DeleteFunc(cells, isPassColumn)
		}
		if m.perRobot {
			cells = slices.Insert(cells, 0, experiment.Cell{Name: "robot", Value: g.robot})
		}
		if hasWorlds && out.IsTable() {
			cells = slices.Insert(cells, 0, experiment.Cell{Name: "world", Value: g.world})
		}
		if m.study.hasSeveral() && out.IsTable() {
			cells = slices.Insert(cells, 0, experimentHeading(g.experiment))
		} else if m.study.hasSeveral() { // last, because scripts may count the columns
			cells = append(cells, experimentCell(g.experiment))
		}
		if err := out.Add(data, cells); err != nil {
			return err
		}
	}
	if err := out.End(nil); err != nil || !out.IsTable() {
		return err
	}
	cmdresults.PrintSummaryLegend(q.env, m.asked, goals, q.warmUp)
	return nil
}

// showsPasses reports whether a summary has a pass rate. Without a rule, nothing has passed. A robot's
// row has the outcome of its whole trial.
func (m *queryMeasures) showsPasses() bool {
	return !m.perRobot && slices.ContainsFunc(m.rules, func(r judge.Rule) bool { return r.Expect != "" })
}

func isPassColumn(c experiment.Cell) bool {
	return slices.Contains([]string{"passed", "pass rate", "pass_interval.low", "pass_interval.high"}, strings.ToLower(c.Name))
}

// groupRows returns the groups in the order of run's table, or else of their first rows. With
// --per-world, the worlds are the runs.
func (q *querier) groupRows() (groups []*rowGroup) {
	m := q.measures
	parameters := q.parameterNames()
	byKey := map[groupKey]*rowGroup{}
	var worlds []string
	for i := range m.rows {
		row := &m.rows[i]
		if row.isUnderway {
			continue
		}
		combination := combinationOf(parameters, row.Parameters)
		key := groupKey{experiment: row.Experiment, parameters: fmt.Sprintf("%q", []experiment.Parameter(combination)), robot: row.Robot}
		if !q.perWorld {
			key.world = row.World
		}
		if byKey[key] == nil {
			byKey[key] = &rowGroup{groupKey: key, combination: combination}
			groups = append(groups, byKey[key])
			worlds = append(worlds, key.world)
		}
		byKey[key].rows = append(byKey[key].rows, row)
	}
	sorting.SortStableFunc(groups, func(a, b *rowGroup) int {
		return cmp.Or(
			cmp.Compare(a.experiment, b.experiment),
			cmp.Compare(slices.Index(worlds, a.world), slices.Index(worlds, b.world)),
			q.parameters.axes.compare(a.combination, b.combination),
		)
	})
	return groups
}

// summarise returns the statistics of a group. It adds the rows by seed, so that sums round as in run.
func (q *querier) summarise(g *rowGroup) experiment.Summary {
	m := q.measures
	identity := &experiment.Result{World: g.world, Parameters: g.rows[0].Parameters, Combination: g.combination}
	tally := experiment.NewTally(identity, m.asked, experiment.Goals(m.rules), judge.RequiredCoverage(judge.Eventually, q.minCoverage))
	seedOf := func(r *measuredRow) uint64 { return *cmp.Or(r.Seed, new(uint64)) }
	var lacksDistance, lacksCollisions bool
	for _, row := range sorting.SortedStableFunc(slices.Values(g.rows), func(a, b *measuredRow) int { return cmp.Compare(seedOf(a), seedOf(b)) }) {
		result := row.asResult()
		tally.Add(result)
		lacksDistance = lacksDistance || result.Judged() && row.Distance == nil
		lacksCollisions = lacksCollisions || result.Judged() && row.Collisions == nil
	}
	s := tally.Summary()
	if lacksDistance {
		s.Distance = experiment.Estimate{}
	}
	if lacksCollisions {
		s.Collisions = experiment.Estimate{}
	}
	return s
}

// resultOutcome returns the outcome that run would count. There, a run passes if it has no rule.
func resultOutcome(outcome judge.Outcome) experiment.Outcome {
	if outcome == judge.Skip {
		return experiment.Pass
	}
	return experiment.Outcome(outcome)
}

// asResult returns the part of a run's result that a tally counts.
func (r *measuredRow) asResult() *experiment.Result {
	result := &experiment.Result{Measured: r.Measured, Rules: r.rules, Outcome: resultOutcome(r.Outcome)}
	if r.Distance != nil {
		result.Distance = *r.Distance
	}
	if r.Collisions != nil {
		result.Collisions = *r.Collisions
	}
	return result
}

// robotArrivals returns the results of a run's rules with one robot's own times to its goals.
func robotArrivals(rules []experiment.RuleResult, v *judge.Verdict, robot experiment.RobotResult) []experiment.RuleResult {
	rules = slices.Clone(rules)
	for i := range rules {
		rule := &rules[i]
		rule.Time = nil
		hasFailed := slices.ContainsFunc(v.Rules[i].Failures, func(f judge.Failure) bool { return f.Robot == robot.Robot })
		if rule.Outcome == judge.Fail && !hasFailed {
			rule.Outcome = judge.Pass
		}
		if rule.Outcome != judge.Error {
			rule.Time = robot.Eventually[rule.Name]
		}
	}
	return rules
}
