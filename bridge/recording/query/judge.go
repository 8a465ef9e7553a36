package query

import "callboard/bridge/extensions/rules/judge"

// The judge's inputs and results.
type (
	// Rule is a requirement on a run.
	Rule = judge.Rule
	// Expect is what a rule requires of its condition.
	Expect = judge.Expect
	// RuleState is what a rule says about a robot at present.
	RuleState = judge.State
	// Criteria are compiled rules. The zero value has none.
	Criteria = judge.Criteria
	// Monitor follows the present state of each rule on one robot.
	Monitor = judge.Monitor
	// MonitorConfig configures a Monitor.
	MonitorConfig = judge.MonitorConfig
	// Odometry is the measured velocity of a robot's base.
	Odometry = judge.Odometry
	// Measure is a named expression whose values are summarised.
	Measure = judge.Measure
	// RuleProblem is a rule or measure that does not compile.
	RuleProblem = judge.Problem
	// Verdict is the judgement of a run.
	Verdict = judge.Verdict
	// RobotVerdict is one robot's part of a Verdict.
	RobotVerdict = judge.RobotVerdict
	// MeasureSummary is the result of a measure.
	MeasureSummary = judge.Summary
	// Result is the outcome of one rule.
	Result = judge.Result
	// Failure is a robot that broke a rule.
	Failure = judge.Failure
	// Outcome is pass, fail or error.
	Outcome = judge.Outcome
	// Coverage says how much of the time a condition was not blind.
	Coverage = judge.Coverage
	// Blind is a cause for which a condition had no result for a robot.
	Blind = judge.Blind
	// Statistics summarises the values of a measure.
	Statistics = judge.Statistics
)

// What a rule can require, and its outcomes.
const (
	Never      = judge.Never
	Eventually = judge.Eventually

	Pass  = judge.Pass
	Fail  = judge.Fail
	Error = judge.Error
	Skip  = judge.Skip
)

// Monitor returns the present states of Config.Rules on the robot.
func (r *Robot) Monitor() *Monitor { return r.judged.Monitor() }

// RuleWarnings lists the likely mistakes in Config.Rules.
func (q *Query) RuleWarnings() []string { return q.criteria.Warnings() }

// Verdict judges the robots of a run by Config.Rules and Config.Measures. Call it after
// Robot.End, with the time in s at which the run ended.
func (q *Query) Verdict(robots []*Robot, end float64) Verdict {
	verdict := q.criteria.Verdict(judgedRobots(robots), end)
	q.withdrawPasses(verdict.Rules, robots)
	return verdict
}

// WorldVerdicts is Verdict for each world of the run, by name.
func (q *Query) WorldVerdicts(robots []*Robot, end float64) map[string]Verdict {
	verdicts := judge.WorldVerdicts(q.criteria, judgedRobots(robots), end)
	byWorld := map[string][]*Robot{}
	for _, r := range robots {
		world := judge.WorldOf(r.judged)
		byWorld[world] = append(byWorld[world], r)
	}
	for world, verdict := range verdicts {
		q.withdrawPasses(verdict.Rules, byWorld[world])
	}
	return verdicts
}

func judgedRobots(robots []*Robot) []*judge.Robot {
	judged := make([]*judge.Robot, len(robots))
	for i, r := range robots {
		judged[i] = r.judged
	}
	return judged
}
