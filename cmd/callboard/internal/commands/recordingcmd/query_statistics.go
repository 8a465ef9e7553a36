package recordingcmd

import (
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/experiments/experiment"
)

// rowGroup is the rows of one world, robot and set of parameters, which --summary joins.
type rowGroup struct {
	world, robot                   string
	tally                          *experiment.Tally
	lacksDistance, lacksCollisions bool // some row does
}

// groupSummary is a rowGroup in JSON.
type groupSummary struct {
	Robot string `json:"robot,omitempty"`
	experiment.Summary
	// These hide the Summary's fields, and are nil if the group has no verdicts of its own.
	Passed       *int                 `json:"passed"`
	PassInterval *experiment.Interval `json:"pass_interval"`
}

// printStatistics prints what run --summary does, with each row of the measures as a run.
func (q *querier) printStatistics(out *cmdresults.ResultRows) error {
	m := q.measures
	goals := experiment.Goals(m.rules)
	groups := q.groupRows(goals)
	hasWorlds := slices.ContainsFunc(groups, func(g *rowGroup) bool { return g.world != groups[0].world })
	// Without a rule, nothing has passed. A robot's row has the outcome of its whole trial.
	showsPasses := !m.perRobot && slices.ContainsFunc(m.rules, func(r judge.Rule) bool { return r.Expect != "" })
	for _, g := range groups {
		s := g.summary()
		cells := s.Cells(m.asked, goals)
		if out.IsTable() {
			cells = cmdresults.SummaryTableCells(&s, m.asked, goals)
		}
		data := groupSummary{Robot: g.robot, Summary: s}
		if showsPasses {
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
		if err := out.Add(data, cells); err != nil {
			return err
		}
	}
	if err := out.End(nil); err != nil || !out.IsTable() {
		return err
	}
	_, err := fmt.Fprintln(q.env.Stdout, "\nBrackets hold 95 % confidence intervals.")
	return err
}

func isPassColumn(c experiment.Cell) bool {
	return slices.Contains([]string{"passed", "pass rate", "pass_interval.low", "pass_interval.high"}, strings.ToLower(c.Name))
}

// groupRows returns the groups in the order of their first rows. With --per-world, the worlds are the runs.
func (q *querier) groupRows(goals []string) (groups []*rowGroup) {
	m := q.measures
	parameters := m.parameterNames()
	for _, row := range m.rows {
		result := row.asResult(parameters)
		if q.perWorld {
			result.World = ""
		}
		i := slices.IndexFunc(groups, func(g *rowGroup) bool {
			return g.world == result.World && g.robot == row.Robot && g.tally.Covers(result)
		})
		if i < 0 {
			i = len(groups)
			tally := experiment.NewTally(result, m.asked, goals, judge.RequiredCoverage(judge.Eventually, q.minCoverage))
			groups = append(groups, &rowGroup{world: result.World, robot: row.Robot, tally: tally})
		}
		g := groups[i]
		g.tally.Add(result)
		g.lacksDistance = g.lacksDistance || result.Judged() && row.Distance == nil
		g.lacksCollisions = g.lacksCollisions || result.Judged() && row.Collisions == nil
	}
	return groups
}

func (g *rowGroup) summary() experiment.Summary {
	s := g.tally.Summary()
	if g.lacksDistance {
		s.Distance = experiment.Estimate{}
	}
	if g.lacksCollisions {
		s.Collisions = experiment.Estimate{}
	}
	return s
}

// asResult returns the row as the result of a run. As there, it passes if it has no rule.
func (r *measuredRow) asResult(parameters []string) *experiment.Result {
	result := &experiment.Result{World: r.World, Parameters: r.Parameters, Measured: r.Measured, Rules: r.rules, Outcome: experiment.Error}
	switch r.Outcome {
	case judge.Pass, judge.Skip:
		result.Outcome = experiment.Pass
	case judge.Fail:
		result.Outcome = experiment.Fail
	}
	for _, name := range parameters {
		value := experiment.Cell{Value: r.Parameters[name]}.Text()
		result.Combination = append(result.Combination, experiment.Parameter{Name: name, Value: value})
	}
	if r.Distance != nil {
		result.Distance = *r.Distance
	}
	if r.Collisions != nil {
		result.Collisions = *r.Collisions
	}
	return result
}

// robotArrivals returns the results of a run's rules with one robot's own times to its goals.
// start is the time, in s, from which those count.
func robotArrivals(rules []experiment.RuleResult, v *judge.Verdict, robot experiment.RobotResult, start float64) []experiment.RuleResult {
	rules = slices.Clone(rules)
	for i := range rules {
		rule := &rules[i]
		rule.Time = nil
		hasFailed := slices.ContainsFunc(v.Rules[i].Failures, func(f judge.Failure) bool { return f.Robot == robot.Robot })
		if rule.Outcome == judge.Fail && !hasFailed {
			rule.Outcome = judge.Pass
		}
		if at := robot.Eventually[rule.Name]; at != nil && rule.Outcome != judge.Error {
			rule.Time = new(*at - start)
		}
	}
	return rules
}
