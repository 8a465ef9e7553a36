package query

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"callboard/bridge/robots/judge"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// A position moves if it makes minStrides strides in a row. Noise and drift are too small or
// too slow for that, and a reset of the odometry is a single stride.
const (
	strideLength = 0.05 // m or rad
	strideTime   = 10   // s, at most
	minStrides   = 3
)

// axis is a part of the velocity that a source may leave at 0.
type axis int

const (
	linear axis = iota
	angular
	axisCount
)

var (
	axisOfField  = map[string]axis{"speed": linear, "vx": linear, "vy": linear, "vyaw": angular}
	speedNeed, _ = view.FieldNeed(view.KindPosition, "speed")
)

// unfilledText describes each axis, given the robot's name.
var unfilledText = [axisCount]string{
	linear:  "%q moves, but its recorded speed is always 0; use moved(1), the metres covered in 1 s",
	angular: "%q turns, but its recorded position.vyaw is always 0; use position.yaw for turns, and moved(1) for speed",
}

// velocityUse is a place where a query reads a velocity.
type velocityUse struct {
	axis            axis
	robots, devices []string // patterns
	rule            int      // index in Config.Rules, or noRule
}

const noRule = -1

// findVelocityUses examines all expressions of a query.
func (q *Query) findVelocityUses() {
	if q.config.Stepped { // the simulator reports velocities
		return
	}
	for _, s := range q.config.Subscriptions {
		texts := append(sorting.Sorted(maps.Values(s.Select)), s.Condition)
		q.addVelocityUses(velocityUse{robots: s.Robots, devices: s.Devices, rule: noRule}, texts...)
	}
	for i, rule := range q.config.Rules {
		texts := append([]string{rule.When}, rule.Bounds...)
		q.addVelocityUses(velocityUse{robots: rule.Robots, devices: rule.Devices, rule: i}, texts...)
	}
	for _, measure := range q.config.Measures {
		q.addVelocityUses(velocityUse{robots: measure.Robots, rule: noRule}, measure.Expression)
	}
}

func (q *Query) addVelocityUses(use velocityUse, expressions ...string) {
	for _, text := range expressions {
		program, err := q.Expression(text)
		if err != nil { // New has compiled it, so it is an argument that has a type only in its call, such as custom.x
			continue
		}
		for _, need := range program.Needs() {
			if axis, ok := axisOfField[need.Field]; ok && need.Kind == view.KindPosition {
				use.axis = axis
				q.velocityUses = append(q.velocityUses, use)
			}
		}
		for _, call := range program.FleetCalls() {
			q.addVelocityUses(velocityUse{rule: use.rule}, call.Argument.Text)
		}
	}
}

// axisEvidence compares one axis of a device's velocity with its position.
type axisEvidence struct {
	hasZero  bool // a reading has reported the velocity 0
	isFilled bool // one has reported another
	moves    bool

	hasOrigin   bool
	x, y, since float64 // where and when the present stride began
	strides     int
}

// takePlace takes a position, or a heading as a point of the unit circle.
func (e *axisEvidence) takePlace(x, y, time float64) {
	if e.isFilled || e.moves || math.IsNaN(x+y) || math.IsInf(x+y, 0) {
		return
	}
	switch {
	case !e.hasOrigin:
		e.hasOrigin = true
	case math.Hypot(x-e.x, y-e.y) >= strideLength:
		e.strides++
		e.moves = e.strides >= minStrides
	case math.Abs(time-e.since) > strideTime:
		e.strides = 0
	default:
		return
	}
	e.x = x
	e.y = y
	e.since = time
}

func (e *axisEvidence) takeVelocity(value float64) {
	e.hasZero = e.hasZero || value == 0
	e.isFilled = e.isFilled || math.Abs(value) > 0
}

// deviceEvidence belongs to one position device.
type deviceEvidence struct {
	device *player.Device
	axes   [axisCount]axisEvidence
}

// velocityEvidence finds the velocities that one connection of a robot has never filled in.
type velocityEvidence []deviceEvidence

func (all *velocityEvidence) take(a *view.Arrival) {
	i := slices.IndexFunc(*all, func(d deviceEvidence) bool { return d.device.Addr == a.Device.Addr })
	if i < 0 {
		i = len(*all)
		*all = append(*all, deviceEvidence{device: a.Device})
	}
	axes := &(*all)[i].axes
	if axes[linear].isFilled && axes[angular].isFilled {
		return
	}
	p := a.Now.Position
	if speedNeed.Check(&a.Now) == view.Valid {
		axes[linear].takeVelocity(p.Speed)
		axes[angular].takeVelocity(p.VYaw)
	}
	axes[linear].takePlace(p.X, p.Y, a.Time)
	sin, cos := math.Sincos(p.Yaw)
	axes[angular].takePlace(cos, sin, a.Time)
}

// isUnfilled reports whether a selected device moves at the velocity 0, and none reports another.
// Patterns that select no position device leave the condition with all of them.
func (all velocityEvidence) isUnfilled(axis axis, patterns []string) (found bool) {
	isSelected := func(d deviceEvidence) bool { return subscribe.SelectsDevice(patterns, d.device) }
	selectsAny := slices.ContainsFunc(all, isSelected)
	for _, d := range all {
		if selectsAny && !isSelected(d) {
			continue
		}
		e := d.axes[axis]
		if e.isFilled {
			return false
		}
		found = found || e.moves && e.hasZero
	}
	return found
}

// noteUnfilledVelocities follows the end of a connection. The next one may come from another file.
func (r *Robot) noteUnfilledVelocities() {
	for i, use := range r.query.velocityUses {
		isMisled := subscribe.MatchesAny(use.robots, r.name) && r.velocities.isUnfilled(use.axis, use.devices)
		if isMisled && !slices.Contains(r.misledUses, i) {
			r.misledUses = append(r.misledUses, i)
		}
	}
}

// unfilledReason describes the first robot, by name, whose velocity has misled a use. It returns "" if none has.
func (q *Query) unfilledReason(use int, robots []*Robot) string {
	var names []string
	for _, r := range robots {
		if slices.Contains(r.misledUses, use) {
			names = append(names, r.name)
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf(unfilledText[q.velocityUses[use].axis], slices.Min(names))
}

// VelocityWarnings reports the velocities that the query reads and the recording has never filled in.
// Call it after Robot.End.
func (q *Query) VelocityWarnings(robots []*Robot) (all []string) {
	for i := range q.velocityUses {
		if reason := q.unfilledReason(i, robots); reason != "" && !slices.Contains(all, reason) {
			all = append(all, reason)
		}
	}
	return all
}

// withdrawPasses makes an error of each rule that has passed on such a velocity.
func (q *Query) withdrawPasses(rules []judge.Result, robots []*Robot) {
	for i, use := range q.velocityUses {
		if use.rule == noRule || rules[use.rule].Outcome != judge.Pass {
			continue
		}
		if reason := q.unfilledReason(i, robots); reason != "" {
			rules[use.rule].Outcome = judge.Error
			rules[use.rule].Reason = reason
		}
	}
}
