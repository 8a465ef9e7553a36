package planners

import (
	"math"

	"callboard/player/iface"
)

// A parking goal carries a mark in the lowest bits of x and y, so that a successor, a standby
// and a recorder recognise it too. The mark changes a coordinate by less than one part in 10⁹.
const (
	markMask = 1<<20 - 1
	markBits = 0xCA11B
)

func mark(coordinate float64) float64 {
	return math.Float64frombits(math.Float64bits(coordinate)&^markMask | markBits)
}

func isMarked(goal iface.Pose2D) bool { return goal.Px == mark(goal.Px) && goal.Py == mark(goal.Py) }

func isActive(state iface.PlannerData) bool  { return state.Valid != 0 && state.Done == 0 }
func isArrival(state iface.PlannerData) bool { return state.Valid != 0 && state.Done != 0 }

// outcome derives the state that clients see from the reports of one planner.
type outcome struct {
	reported bool
	last     iface.PlannerData // the planner's latest report
	shown    iface.PlannerData // the state that clients see

	sent    iface.Pose2D       // the latest goal of a client
	pending bool               // the planner has not reported on that goal yet
	ended   bool               // a broker has ended or refused the goal
	paused  bool               // a program has disabled the planner
	stale   bool               // the latest report may have had the done flag of an earlier goal
	waiting *iface.PlannerData // the state to show while a limit pauses the goal
	rounded *iface.Pose2D      // the parking goal, as a planner with single precision reports it
}

func (o *outcome) begin(goal iface.Pose2D) {
	if isMarked(goal) { // a broker behind the gateway waits to see its parking goal
		o.fail(goal)
		return
	}
	atGoal := isArrival(o.shown) && distance(o.shown.Pos, goal) <= tolerance
	repeated := !o.pending && o.shown.Goal == goal && (isActive(o.shown) || atGoal)
	o.sent = goal
	o.pending = !repeated
	o.ended = false
	if o.roundsToParking(goal) {
		o.rounded = nil
	}
}

// end keeps an arrival or a failure that the planner has already reported.
func (o *outcome) end() {
	switch {
	case o.pending:
		o.fail(o.sent)
	case isActive(o.shown), !o.reported:
		o.fail(o.shown.Goal)
	}
}

func (o *outcome) fail(goal iface.Pose2D) {
	o.shown = iface.PlannerData{Goal: goal, WaypointIdx: -1}
	o.ended = true
}

func (o *outcome) roundsToParking(goal iface.Pose2D) bool {
	return o.rounded != nil && distance(*o.rounded, goal) == 0
}

// observe takes a report, and returns the state to show instead.
func (o *outcome) observe(report iface.PlannerData) iface.PlannerData {
	restarted := report.Valid == 0 && report.Goal == iface.Pose2D{} && o.last.Goal != iface.Pose2D{}
	switch {
	case isMarked(report.Goal), o.roundsToParking(report.Goal):
		o.observeParking(report)
	case restarted && report.Done != 0 && (o.ended || isActive(o.shown)): // an idle vfh reports done
		o.end()
	default:
		o.observeGoal(report)
	}
	o.reported = true
	o.last = report
	o.shown.Pos = report.Pos
	if o.waiting != nil {
		o.waiting.Pos = report.Pos
		return *o.waiting
	}
	return o.shown
}

func (o *outcome) observeParking(report iface.PlannerData) {
	if isMarked(report.Goal) {
		o.rounded = nil
	}
	o.stale = false
	if o.pending && !o.ended { // the report is older than the client's goal
		return
	}
	o.pending = false
	o.end()
	o.ended = true
}

func (o *outcome) observeGoal(report iface.PlannerData) {
	answersSent := o.pending && distance(report.Goal, o.sent) < nudge/2
	if o.ended && (answersSent || !o.showsNewMotion(report)) {
		o.pending = o.pending && !answersSent
		if !o.reported && isActive(report) {
			o.shown.Goal = report.Goal
		}
		return
	}
	// wavefront reports a new goal with the done flag of the last one, until it has planned.
	isNew := answersSent || o.ended && report.Goal != o.last.Goal
	o.stale = isNew && isArrival(report) && (o.paused || !o.stale)
	o.ended = false
	if !o.stale {
		o.pending = o.pending && !answersSent
		o.shown = report
	}
}

// showsNewMotion reports whether a program that is connected directly to Player has used the
// planner since its goal was ended.
func (o *outcome) showsNewMotion(report iface.PlannerData) bool {
	switch {
	case !o.reported:
		return !isActive(report) && o.shown.Goal == iface.Pose2D{} // there was no goal to end
	case report.Goal != o.last.Goal:
		return true
	case isActive(o.last):
		return isArrival(report) && distance(report.Pos, report.Goal) <= tolerance
	}
	return isActive(report)
}
