package robots

import (
	"callboard/bridge/config"
	"callboard/subscribe/query"
)

// Gauges are the measurements that limits depend on. A query.Monitor has them.
type Gauges interface {
	Bound(rule int, expression string) float64
	Odometry(rule int) (query.Odometry, bool)
}

// Restraint is query.Restraint for a configured rule. The zero value does nothing.
//
// Deprecated: Use a [query.Core].
type Restraint struct{ core query.Restraint }

// Latches takes the rule's next state, and reports whether that is a rise which holds the robot.
func (r *Restraint) Latches(rule *config.Rule, s query.RuleState) bool {
	return r.core.Latches(new(rule.Judged()), s)
}

// Update works out the limit of the rule with an index, and reports whether that has changed.
func (r *Restraint) Update(index int, rule *config.Rule, s query.RuleState, gauges Gauges) (changed bool) {
	return r.core.Update(index, new(rule.Judged()), s, gauges)
}

// Exceeded reports whether the robot has been measured above the limit for over a second.
func (r *Restraint) Exceeded() bool { return r.core.Exceeded() }

// Hold returns the limit of the latest Update, in numbers. It reports false if none applies.
func (r *Restraint) Hold() (Hold, bool) {
	limit, applies := r.core.Limit()
	if !applies {
		return Hold{}, false
	}
	return HoldOf(limit), true
}
