package core

import (
	"math"

	"callboard/bridge/robots/judge"
)

// A measured velocity may be above its limit by a share plus a constant, because odometry is noisy.
const (
	toleratedShare = 0.05
	toleratedSpeed = 0.02 // m/s
	toleratedTurn  = 0.05 // rad/s
)

// exceededAfter is how long, in s, a robot may take to slow down to a limit.
const exceededAfter = 1

// Limit is the bound that a rule puts on a robot's velocity. +Inf bounds nothing.
type Limit struct {
	Rule  string
	Blind string // the input that the rule lacks; "": its condition holds

	Forward, Backward, Sideways, Speed float64 // m/s
	Turn                               float64 // rad/s

	Pauses   bool // it pauses goals instead of ending them
	Exceeded bool // with Pauses: the measured velocity is above it, or unknown
}

// Gauges are the measurements that limits depend on.
type Gauges interface {
	Bound(rule int, expression string) float64
	Odometry(rule int) (judge.Odometry, bool)
}

// Restraint decides what one rule does to one robot. The zero value does nothing.
type Restraint struct {
	applies  bool    // its limit does
	limit    Limit   // if it applies
	deadline float64 // s; the odometry of a pausing limit is current until then

	above      bool // the latest odometry is above the limit
	aboveSince float64
	aboveLimit Limit // as it was then
	exceeded   bool
}

// Update works out the limit of the rule with an index, and reports whether that has changed.
func (r *Restraint) Update(index int, rule *judge.Rule, s judge.State, gauges Gauges) (changed bool) {
	r.deadline = math.Inf(1)
	if !rule.Action.Limits(s) {
		changed = r.applies
		r.applies = false
		r.above = false
		r.exceeded = false
		return changed
	}
	limit := limitOf(index, rule, s, gauges)
	odometry, measured := gauges.Odometry(index)
	above := measured && isAbove(odometry, limit)
	// A robot that brakes lags behind a falling limit, but soon gets below its earlier value.
	if above && (!r.above || !isAbove(odometry, r.aboveLimit)) {
		r.aboveSince = odometry.At
		r.aboveLimit = limit
	}
	r.above = above
	r.exceeded = above && odometry.At-r.aboveSince > exceededAfter
	limit.Exceeded = limit.Pauses && (above || !measured)
	if limit.Pauses && measured {
		r.deadline = odometry.Until
	}
	changed = !r.applies || limit != r.limit
	r.applies = true
	r.limit = limit
	return changed
}

// Limit returns the limit of the latest Update. It reports false if none applies.
func (r *Restraint) Limit() (Limit, bool) { return r.limit, r.applies }

// limitOf requires a state in which the rule limits the robot.
func limitOf(index int, rule *judge.Rule, s judge.State, gauges Gauges) Limit {
	limit := Limit{Rule: rule.Name, Blind: s.Lack.String(), Pauses: rule.Action.PausesGoals}
	if rule.Action.StopsBlind(s) {
		limit.Forward = math.Inf(1)
		limit.Backward = math.Inf(1)
		limit.Sideways = math.Inf(1)
		return limit
	}
	valueOf := func(q judge.Quantity) float64 {
		if q.Expression != "" {
			return gauges.Bound(index, q.Expression)
		}
		return q.Value
	}
	bounds := rule.Action.Limit
	limit.Forward = valueOf(bounds.Forward)
	limit.Backward = valueOf(bounds.Backward)
	limit.Sideways = valueOf(bounds.Sideways)
	limit.Speed = valueOf(bounds.Speed)
	limit.Turn = valueOf(bounds.Turn)
	return limit
}

func isAbove(o judge.Odometry, l Limit) bool {
	over := func(value, bound, tolerance float64) bool { return value > bound*(1+toleratedShare)+tolerance }
	length := func(v [3]float64) float64 { return math.Sqrt(v[0]*v[0] + v[1]*v[1] + v[2]*v[2]) }
	return over(o.Linear[0], l.Forward, toleratedSpeed) ||
		over(-o.Linear[0], l.Backward, toleratedSpeed) ||
		over(math.Abs(o.Linear[1]), l.Sideways, toleratedSpeed) ||
		over(length(o.Linear), l.Speed, toleratedSpeed) ||
		over(length(o.Angular), l.Turn, toleratedTurn)
}
