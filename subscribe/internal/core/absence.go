package core

import (
	"math"

	"callboard/subscribe/internal/judge"
	"callboard/subscribe/proximity"
)

// absence follows a latching rule through the frames in which the robot is missing or blind. The
// other robots' values can still prove it, as that of an emergency button does.
type absence struct {
	holds   bool
	since   int64 // µs, of the first frame in which it held
	latched bool
}

// take takes the rule's result in a frame, and reports whether it has held for so many seconds, for the first time.
func (a *absence) take(holds bool, f *proximity.Frame, lasting float64) bool {
	if holds && (!a.holds || f.Time < a.since) {
		a.since = f.Time
	}
	// Previews come only with new values, so the previous result has stood until this one.
	heldUntilNow := holds || a.holds && f.Preview
	rises := heldUntilNow && !a.latched && float64(f.Time-a.since) >= math.Round(lasting*1e6)
	a.holds = holds
	a.latched = holds && (a.latched || rises)
	return rises
}

// latchByFleet latches the rules that a frame proves without the robot's own readings.
func (r *Robot) latchByFleet(world string, f *proximity.Frame, absent bool) {
	for i := range r.rules.records {
		rule := &r.rules.rules[i]
		record := &r.rules.records[i]
		probe := judge.ProbeOf(r.monitor, i)
		if !rule.Action.Latch || probe == nil || !probe.OnTicks() {
			continue
		}
		if !absent && !record.State.Blind() {
			record.absence = absence{}
			continue
		}
		holds, known := probe.DecideAbsent(r.config.Name, world, f)
		if !known {
			record.absence.holds = false
			continue
		}
		if record.absence.take(holds, f, rule.For) && !record.restraint.risen {
			r.rules.latch(i, r.timeOf(f))
		}
		record.restraint.risen = record.restraint.risen && holds
	}
}

// timeOf returns the time in s of the events that a frame causes.
func (r *Robot) timeOf(f *proximity.Frame) float64 {
	if r.config.Clock != nil {
		return r.config.Clock()
	}
	return float64(f.Time) / 1e6
}
