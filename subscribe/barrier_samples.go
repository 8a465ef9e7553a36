package subscribe

import (
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// This file has the samples of windows that wait at the barrier.

// sampledKinds returns the kinds for which an operator waits.
func (t *track) sampledKinds(o *condition.Operator) view.Kinds {
	if t.samplesAges(o) {
		return o.Kinds | agedKindsOf(t.program)
	}
	return o.Kinds
}

// samplesAges reports whether an operator may read an age. It then samples on the readings of all kinds.
func (t *track) samplesAges(o *condition.Operator) bool {
	return o.Every && agedKindsOf(t.program) != 0
}

// repeatsStep reports whether a sample of ages only repeats that of its step, on a reading that it does not depend on.
func (h *history) repeatsStep(operator int, x, y float64) bool {
	o := &h.operators[operator]
	if !h.track.samplesAges(o) || h.track.sampledKinds(o).Has(h.eval.tested.Kind.Set()) {
		return false
	}
	s := h.presentSeries(operator)
	return s != nil && s.Started() && s.latest == sampleBits(x, y) && s.Latest() == h.time(s.devices, &h.eval.env)
}

// sampleEarlierReadings is continueStep for the history of a fleet function's argument.
func (h *history) sampleEarlierReadings(a *view.Arrival) {
	eval := h.eval
	if eval.robot.Several() == 0 || eval.step.isOver || !h.entry.sub.mayRepeatTests() {
		return
	}
	tested := *a // the robot has one arrival for all devices
	eval.eachEarlierReading(&tested, func(earlier *view.Arrival) {
		eval.see(earlier)
		h.sample(earlier, true)
	})
	*a = tested
	eval.see(a)
}

// hasWaited reports whether an operator needs a sample of a reading that is tested again.
func (h *history) hasWaited(operator int) bool {
	o := &h.operators[operator]
	return o.Aged == 0 && h.eval.isReleased(h.entry.sub, h.track.sampledKinds(o)) && h.lacksPresentSample(operator)
}

// lacksPresentSample reports whether an operator has a series for the Env's devices, but no sample of its step.
func (h *history) lacksPresentSample(operator int) bool {
	s := h.presentSeries(operator)
	return s != nil && (!s.Started() || s.Latest() < h.time(s.devices, &h.eval.env))
}

// replay takes the delayed readings up to a moment into the histories of ticks.
func (t *ticker) replay(to view.Moment) {
	hasWindows := false
	selectsDevices := false
	for _, h := range t.eval.histories {
		if h.isOnTicks() {
			hasWindows = true
			selectsDevices = selectsDevices || len(h.entry.sub.Spec.Devices) > 0
		}
	}
	if !hasWindows && t.frames.Kinds == view.KindPosition.Set() {
		t.frames.Delay.Advance(to, nil)
		return
	}
	t.frames.Delay.Advance(to, func(step view.Step) {
		for i := range step.Len() {
			a := step.Arrival(i)
			t.eval.delayedStamps.TakeDelayed(a, t.robot.Inputs(), float64(to.Time)/1e6)
			if hasWindows {
				t.eval.step = barrier{later: step.KindsAfter(i)}
				t.eval.sample(t.load, a)
			}
		}
		if hasWindows && (selectsDevices || t.eval.robot.Several() != 0) {
			t.sampleRemaining(step)
		}
	})
}

// sampleRemaining samples the readings for which the last one of a step has not stood, because that
// was beside another device, or is not selected.
func (t *ticker) sampleRemaining(step view.Step) {
	for i := range step.Len() - 1 {
		t.eval.step = barrier{later: step.KindsAfter(i), isOver: true}
		t.eval.sample(t.load, step.Arrival(i))
	}
	t.eval.step = barrier{}
}
