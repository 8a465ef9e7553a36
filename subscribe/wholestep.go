package subscribe

import (
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// A simulator gives the readings of one step the same stamp, but sends them one by one. States and
// windows leave the decision to the last of them, so that they do not combine two steps. See
// step_readings.go for tests that are repeated, and step_selections.go for selections. No reading is queued, and
// no timer runs: see incomplete_step.go for a due reading that does not come.

// due returns those of some kinds whose reading of the tested step is still to come, and will test a
// subscription. The caller must wait for them.
func (v *evaluator) due(sub *Subscription, kinds view.Kinds) view.Kinds {
	if v.isStepOver || v.ahead != nil { // ticks see only whole steps
		return 0
	}
	due := v.predicted(sub, kinds)
	if due != 0 {
		v.inputs.Stamps.Await(v.testedDevice(), due, kinds)
	}
	return due
}

// predicted is due, whether or not the step is over.
func (v *evaluator) predicted(sub *Subscription, kinds view.Kinds) (due view.Kinds) {
	if sub.mayRepeatTests() {
		return v.dueOfAnyDevice(kinds)
	}
	// Limits and fleet arguments without windows repeat no test, so they wait only for a reading that makes the same one.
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
		due |= d.Kind.Set()
	}
	return due
}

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

// stepKinds returns the kinds whose readings can change the condition's result.
func (s *Subscription) stepKinds() view.Kinds { return stepKindsOf(s.program) }

func stepKindsOf(p *condition.Program) view.Kinds {
	if kinds := p.Named(); kinds != 0 {
		return kinds
	}
	return p.Mentioned() | agedKindsOf(p)
}

// agedKinds returns the kinds whose age the condition reads.
func (s *Subscription) agedKinds() view.Kinds { return agedKindsOf(s.program) }

func agedKindsOf(p *condition.Program) (kinds view.Kinds) {
	for _, o := range p.Operators() {
		kinds |= o.Aged
	}
	return kinds
}

// awaitsStep reports whether a test leaves a state as it is, because the rest of its step will decide.
func (v *evaluator) awaitsStep(e *entry, truth bool) bool {
	due := v.due(e.sub, e.sub.stepKinds())
	return due != 0 && !(truth && v.holdsWithoutDue(e, due))
}

// holdsWithoutDue reports whether a condition that is true on the latest readings stays so, whatever
// the due readings of some kinds will be.
func (v *evaluator) holdsWithoutDue(e *entry, due view.Kinds) bool {
	sub := e.sub
	if due&sub.agedKinds() != 0 { // an age is about to restart, which hiding a reading cannot show
		return false
	}
	missing := v.outdated(sub, sub.program.Inputs())
	missing.kinds |= due
	v.recall(e, sub.program)
	return v.holdsWithout(sub, missing)
}
