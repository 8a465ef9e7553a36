package query

import (
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
)

// Monitor returns the present states of Config.Rules on the robot.
func (r *Robot) Monitor() *judge.Monitor { return r.judged.Monitor() }

// HasCoverage reports whether a Verdict has a coverage, which depends on the length of the run.
func (q *Query) HasCoverage() bool {
	return len(q.config.Rules)+len(q.config.Measures) > 0 || q.config.Coverage
}

// RuleWarnings lists the likely mistakes in Config.Rules.
func (q *Query) RuleWarnings() []string { return q.criteria.Warnings() }

// Verdict judges the robots of a run by Config.Rules and Config.Measures. Call it after
// Robot.End, with the time in s at which the run ended.
func (q *Query) Verdict(robots []*Robot, end float64) judge.Verdict {
	verdict := q.criteria.Verdict(judgedRobots(robots), end)
	q.withdrawPasses(verdict.Rules, robots)
	return verdict
}

// WorldVerdicts is Verdict for each world of the run, by name.
func (q *Query) WorldVerdicts(robots []*Robot, end float64) map[string]judge.Verdict {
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

// Core returns the state machine that the robot drives. Give it no readings of your own.
func (r *Robot) Core() *core.Robot { return r.core }
