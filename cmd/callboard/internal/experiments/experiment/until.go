package experiment

import (
	"fmt"
	"slices"
	"time"

	"callboard/bridge/robots/judge"
	"callboard/subscribe"
)

// untilRules returns the rules that end a trial.
func (c *Config) untilRules() []judge.Rule { return c.Rules[len(c.Rules)-c.Until:] }

// ending follows the rules of Config.Until in one trial.
type ending struct {
	rules     []judge.Rule
	firstRule int // the index of rules[0] in the query
	awaited   int // pairs of a rule and a robot for which it has not held
	hasRobot  bool
}

// follow adds a robot, and returns its query.Sink.Rule.
func (e *ending) follow(robot string) func(rule int, s judge.State, at float64) {
	awaited := map[int]bool{}
	for i, rule := range e.rules {
		if subscribe.MatchesAny(rule.Robots, robot) {
			awaited[e.firstRule+i] = true
		}
	}
	if len(awaited) == 0 {
		return nil
	}
	e.hasRobot = true
	e.awaited += len(awaited)
	return func(rule int, s judge.State, _ float64) {
		if s.Proven() && awaited[rule] {
			delete(awaited, rule)
			e.awaited--
		}
	}
}

// isReached reports whether each rule has held for each robot that it selects. e may be nil.
func (e *ending) isReached() bool { return e != nil && e.hasRobot && e.awaited == 0 }

// recordedEnd returns the time at which Config.Until ends a recording. It reports false if it does not.
func recordedEnd(c *Config, robots []judge.RobotVerdict) (end time.Duration, isReached bool) {
	for _, rule := range c.untilRules() {
		for _, robot := range robots {
			if !subscribe.MatchesAny(rule.Robots, robot.Name) {
				continue
			}
			at, hasHeld := robot.FirstHeld[rule.Name]
			if !hasHeld {
				return 0, false
			}
			end = max(end, durationOf(at))
			isReached = true
		}
	}
	return end, isReached
}

// warmUpWarnings warns of a trial that Config.Until has ended within its warm-up.
func (t *trial) warmUpWarnings() []string {
	end := t.config.Duration // of a recording
	if t.judge.ending.isReached() {
		end = t.source.Time()
	}
	if t.config.WarmUp <= end {
		return nil
	}
	return []string{fmt.Sprintf("seed %d: --until ended the run after %g s, within --warm-up, so its measures have no value", t.seed, seconds(end))}
}

// IsUntil reports whether the rule of a name ends a trial.
func (c *Config) IsUntil(rule string) bool {
	return slices.ContainsFunc(c.untilRules(), func(r judge.Rule) bool { return r.Name == rule })
}
