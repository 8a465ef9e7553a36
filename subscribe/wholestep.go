package subscribe

import (
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// A simulator gives the readings of one step the same stamp, but sends them one by one. States and
// windows leave the decision to the last of them, so that they do not combine two steps. Nothing is
// queued, and no timer runs: see incomplete_step.go for a due reading that does not come.

// due returns those of some kinds whose reading of the tested step is still to come, and will test a
// subscription. The caller must wait for them.
func (v *evaluator) due(sub *Subscription, kinds view.Kinds) view.Kinds {
	if v.isStepOver {
		return 0
	}
	due := v.predicted(sub, kinds)
	if due != 0 && v.ahead == nil {
		v.inputs.Stamps.Await(v.testedDevice(), due, kinds)
	}
	return due
}

// predicted is due, whether or not the step is over.
func (v *evaluator) predicted(sub *Subscription, kinds view.Kinds) (due view.Kinds) {
	others := kinds &^ v.tested.Kind.Set() &^ view.KindTopic.Set()
	if others == 0 || v.tested.Kind == view.KindTopic {
		return 0
	}
	// With several devices of a kind, the later reading may test another combination. That does
	// not apply to event inputs, all of which it tests.
	several := v.robot.Several()
	tested := v.testedDevice()
	if tested == nil || several.Has(v.tested.Kind.Set()) || others&several&^v.inputs.Events.Kinds != 0 {
		return 0
	}
	others &^= several
	log := v.stampLog()
	for i := range log.Devices {
		d := &log.Devices[i]
		if !others.Has(d.Kind.Set()) || !d.IsDueWith(tested) || !sub.wantsOfKind(d.Kind, d.Interface, d.Input.Name) {
			continue
		}
		if v.ahead != nil { // the robot is ahead of its ticks, and knows whether the reading has come
			if present := v.inputs.Stamps.Find(d.ID); present != nil && present.Lacks(tested) {
				continue
			}
		}
		due |= d.Kind.Set()
	}
	return due
}

// sampledKinds returns the kinds for which an operator waits.
func (s *Subscription) sampledKinds(o *condition.Operator) view.Kinds {
	if s.samplesAges(o) {
		return o.Kinds | s.agedKinds()
	}
	return o.Kinds
}

// samplesAges reports whether an operator may read an age. It then samples on the readings of all kinds.
func (s *Subscription) samplesAges(o *condition.Operator) bool { return o.Every && s.agedKinds() != 0 }

// repeatsStep reports whether a sample of ages only repeats that of its step, on a reading that it does not depend on.
func (h *history) repeatsStep(operator int, x, y float64) bool {
	sub := h.entry.sub
	o := &h.operators[operator]
	if !sub.samplesAges(o) || sub.sampledKinds(o).Has(h.eval.tested.Kind.Set()) {
		return false
	}
	s := h.presentSeries(operator)
	return s != nil && s.Started() && s.latest == sampleBits(x, y) && s.Latest() == h.time(s.devices, &h.eval.env)
}

// stepKinds returns the kinds whose readings can change the condition's result.
func (s *Subscription) stepKinds() view.Kinds {
	if kinds := s.Kinds(); kinds != 0 {
		return kinds
	}
	return s.program.Mentioned() | s.agedKinds()
}

// agedKinds returns the kinds whose age the condition reads.
func (s *Subscription) agedKinds() (kinds view.Kinds) {
	for _, o := range s.program.Operators() {
		kinds |= o.Aged
	}
	return kinds
}

// awaitsStep reports whether a test leaves a state as it is, because the rest of its step will decide.
func (v *evaluator) awaitsStep(e *entry, st *state, truth bool) bool {
	sub := e.sub
	repeats := truth && st.lasted && trigger(&sub.Spec) == protocol.TriggerEvery // it then tests each reading
	if repeats {
		return v.isStepOver
	}
	due := v.due(sub, sub.stepKinds())
	switch {
	case due == 0:
		return false
	case !truth:
		return true
	case due&sub.agedKinds() != 0: // an age is about to restart, which hiding a reading cannot show
		return true
	}
	missing := v.outdated(sub, sub.program.Inputs())
	missing.kinds |= due
	v.recall(e, sub.program)
	return !v.holdsWithout(sub, missing)
}
