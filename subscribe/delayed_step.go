package subscribe

import (
	"callboard/subscribe/view"
)

// Ticks run behind the readings, so they need not predict a step: view.Delay replays each one whole,
// and only then do windows sample it. That delays nothing, so it also applies to limits and latches.

// delayedStep is the place of a delayed reading in the step that is being sampled.
type delayedStep struct {
	later      view.Kinds // of the readings that follow it
	isRepeated bool       // the step has been sampled once
}

// replay takes the delayed readings up to a moment into the histories of ticks.
func (t *ticker) replay(to view.Moment) {
	hasWindows := false
	selectsDevices := false
	for _, h := range t.eval.histories {
		if h.entry.sub.OnTicks() {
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
				t.eval.step = delayedStep{later: step.KindsAfter(i)}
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
		t.eval.step = delayedStep{later: step.KindsAfter(i), isRepeated: true}
		t.eval.sample(t.load, step.Arrival(i))
	}
	t.eval.step = delayedStep{}
}

// skipsDelayedReading reports whether another reading of the step gives an operator its sample.
func (h *history) skipsDelayedReading(operator int) bool {
	eval := h.eval
	o := &h.operators[operator]
	others := h.track.sampledKinds(o) &^ eval.tested.Kind.Set() &^ view.KindTopic.Set()
	isEarly := others&eval.step.later != 0 && o.Aged == 0 && eval.tested.Kind != view.KindTopic
	if eval.step.isRepeated {
		return !isEarly || !h.lacksPresentSample(operator)
	}
	return isEarly
}
