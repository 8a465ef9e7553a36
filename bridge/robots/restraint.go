package robots

import (
	"math"

	"callboard/bridge/config"
	"callboard/bridge/internal/motion"
	"callboard/subscribe/query"
)

// A measured velocity may be above its limit by a share plus a constant, because odometry is noisy.
const (
	toleratedShare = 0.05
	toleratedSpeed = 0.02 // m/s
	toleratedTurn  = 0.05 // rad/s
)

// exceededAfter is how long, in s, a robot may take to slow down to a limit.
const exceededAfter = 1

// fullStop is the limit of a latching rule that is blind.
var fullStop = config.Limit{Speed: new(0.0), Turn: new(0.0)}

// Gauges are the measurements that limits depend on. A query.Monitor has them.
type Gauges interface {
	Bound(rule int, expression string) float64
	Odometry(rule int) (query.Odometry, bool)
}

// Restraint decides what one rule does to one robot, in a broker, a run and a query alike.
// The zero value does nothing.
type Restraint struct {
	risen    bool         // readings have shown a latching rule true, and not false since
	applies  bool         // its limit does
	limit    motion.Limit // if it applies
	deadline float64      // s; the odometry of a pausing limit is current until then

	above      bool // the latest odometry is above the limit
	aboveSince float64
	aboveLimit motion.Limit // as it was then
	exceeded   bool
}

// Latches takes the rule's next state, and reports whether that is a rise which holds the robot.
func (r *Restraint) Latches(rule *config.Rule, s query.RuleState) bool {
	before := r.risen
	r.risen = rule.Latch && (s.Proven() || before && s.Holds)
	return r.risen && !before
}

// Update works out the limit of the rule with an index, and reports whether that has changed.
func (r *Restraint) Update(index int, rule *config.Rule, s query.RuleState, gauges Gauges) (changed bool) {
	r.deadline = math.Inf(1)
	if !rule.Limits(s) {
		changed = r.applies
		r.applies = false
		r.above = false
		r.exceeded = false
		return changed
	}
	limit := holdOf(rule, s).motionLimit(func(expression string) float64 { return gauges.Bound(index, expression) })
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

// Exceeded reports whether the robot has been measured above the limit for over a second.
func (r *Restraint) Exceeded() bool { return r.exceeded }

// Hold returns the limit of the latest Update, in numbers. It reports false if none applies.
func (r *Restraint) Hold() (Hold, bool) {
	if !r.applies {
		return Hold{}, false
	}
	bound := func(v float64) *float64 {
		if math.IsInf(v, 1) {
			return nil
		}
		return new(v)
	}
	l := &r.limit
	return Hold{
		Rule: l.Rule, Blind: l.Blind, Pauses: l.Pauses, Exceeded: l.Exceeded,
		Limit: config.Limit{Forward: bound(l.Forward), Backward: bound(l.Backward), Sideways: bound(l.Sideways), Speed: bound(l.Speed), Turn: bound(l.Turn)},
	}, true
}

func isAbove(o query.Odometry, l motion.Limit) bool {
	over := func(value, bound, tolerance float64) bool { return value > bound*(1+toleratedShare)+tolerance }
	length := func(v [3]float64) float64 { return math.Sqrt(v[0]*v[0] + v[1]*v[1] + v[2]*v[2]) }
	return over(o.Linear[0], l.Forward, toleratedSpeed) ||
		over(-o.Linear[0], l.Backward, toleratedSpeed) ||
		over(math.Abs(o.Linear[1]), l.Sideways, toleratedSpeed) ||
		over(length(o.Linear), l.Speed, toleratedSpeed) ||
		over(length(o.Angular), l.Turn, toleratedTurn)
}
