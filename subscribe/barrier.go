package subscribe

import (
	"callboard/player"
	"callboard/subscribe/internal/stamps"
	"callboard/subscribe/view"
)

// A simulator gives the readings of one step the same stamp, but sends them one by one. States, matches,
// windows, selections and the arguments of fleet functions ask due whether a reading that they use is
// still to come. If so, they leave their work to the test of that reading, or to a second test of the
// present one, which testAgain makes. No reading is queued, and no timer runs.

// barrier says where in its step the tested reading is. The zero value is the first test of a reading that has just arrived.
type barrier struct {
	arrived view.Kinds // of the later reading that causes a second test
	isOver  bool       // it is a second test, and no further reading of the step will come
	later   view.Kinds // of the delayed readings that follow; ticks run behind the readings, so they predict nothing
}

func (b barrier) isSecondTest() bool { return b.isOver || b.arrived != 0 }

// due returns those of some kinds whose reading of the tested step is still to come, and will test a
// subscription. The caller must wait for them.
func (v *evaluator) due(sub *Subscription, kinds view.Kinds) view.Kinds {
	if v.step.isOver {
		return 0
	}
	return v.await(v.predicted(sub, kinds), kinds)
}

// await notes that a test which reads some kinds waits for those that are due, and returns them.
func (v *evaluator) await(due, kinds view.Kinds) view.Kinds {
	if due != 0 && v.ahead == nil {
		v.inputs.Stamps.Await(v.testedDevice(), due, kinds)
	}
	return due
}

// predicted is due, whether or not the step is over.
func (v *evaluator) predicted(sub *Subscription, kinds view.Kinds) view.Kinds {
	switch {
	case v.ahead != nil:
		return v.awaitable(kinds) & v.step.later
	case sub.mayRepeatTests():
		return v.dueOfAnyDevice(kinds)
	}
	return v.dueForSameTest(sub, kinds)
}

// awaitable returns those of some kinds that the tested reading can wait for.
func (v *evaluator) awaitable(kinds view.Kinds) view.Kinds {
	if v.tested.Kind == view.KindTopic {
		return 0
	}
	return kinds &^ v.tested.Kind.Set() &^ view.KindTopic.Set()
}

// dueOfAnyDevice returns those of some kinds of which a reading of the tested step is still to come.
func (v *evaluator) dueOfAnyDevice(kinds view.Kinds) view.Kinds {
	others := v.awaitable(kinds)
	if others == 0 {
		return 0
	}
	tested := v.testedDevice()
	if tested == nil {
		return 0
	}
	return v.stampLog().DueWith(tested, others)
}

// dueForSameTest is dueOfAnyDevice for limits and for fleet arguments without windows. They repeat no
// test, so they wait only for a reading that makes the same one.
func (v *evaluator) dueForSameTest(sub *Subscription, kinds view.Kinds) (due view.Kinds) {
	others := v.awaitable(kinds)
	if others == 0 {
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
		if others.Has(d.Kind.Set()) && d.IsDueWith(tested) && sub.wantsOfKind(d.Kind, d.Interface, d.Input.Name) {
			due |= d.Kind.Set()
		}
	}
	return due
}

// awaitsStep reports whether a test decides nothing, because the rest of its step will.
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

// admitsMatch reports whether a condition that is true on the latest readings matches the tested one
// now. It does not if a reading that is due could change that, or if it has matched already.
func (s *Session) admitsMatch(e *entry) bool {
	device := s.eval.tested
	hasMatched := s.eval.step.isSecondTest() && s.matchedReadings[device][e]
	if hasMatched || s.eval.awaitsStep(e, true) {
		return false
	}
	if s.matchedReadings == nil {
		s.matchedReadings = map[stamps.ID]map[*entry]bool{}
	}
	if s.matchedReadings[device] == nil {
		s.matchedReadings[device] = map[*entry]bool{}
	}
	s.matchedReadings[device][e] = true
	return true
}

// isReleased reports whether a second test concerns an expression of a subscription that reads some kinds.
// While the step goes on, the later reading's own test usually stands for it. It does not if each
// reading notifies, if `devices` leaves that reading out, or beside several devices of a kind.
func (v *evaluator) isReleased(sub *Subscription, kinds view.Kinds) bool {
	if v.step.isOver {
		return v.predicted(sub, kinds) != 0
	}
	isNeeded := sub.stepUse == alwaysRepeated || sub.stepUse == repeatedForSeveral && v.robot.Several()&kinds != 0
	return isNeeded && kinds.Has(v.step.arrived) && sub.mayRepeatTests()
}

// conditionHasWaited reports whether a second test concerns a subscription's condition.
func (v *evaluator) conditionHasWaited(sub *Subscription) bool {
	return (sub.stateful() || sub.stepUse != neverRepeated) && v.isReleased(sub, sub.stepKinds())
}

// continueStep precedes the test of a reading, and does what has waited for it.
func (s *Session) continueStep(a *view.Arrival) {
	clear(s.matchedReadings[stamps.IDOf(a)])
	tested := *a // the robot has one arrival for all devices
	s.emitPostponed(s.hasSelectedReadings)
	if snap := s.index.snapshot; snap.alwaysRepeated > 0 || snap.repeatedForSeveral > 0 && s.eval.robot.Several() != 0 {
		s.eval.eachEarlierReading(&tested, s.testAgain)
	}
	*a = tested
}

// eachEarlierReading visits the readings of other kinds that share a new reading's stamp, unless a further
// one of its own kind is due. It changes the robot's arrival.
func (v *evaluator) eachEarlierReading(a *view.Arrival, visit func(*view.Arrival)) {
	log := &v.inputs.Stamps
	kind := a.Kind
	arrived := log.Find(stamps.IDOf(a))
	if arrived == nil || kind == view.KindTopic || log.DueWith(arrived, kind.Set()) != 0 {
		return
	}
	v.step.arrived = kind.Set()
	defer func() { v.step.arrived = 0 }()
	for i := range log.Devices {
		d := &log.Devices[i]
		if d.Kind == kind || d.Kind == view.KindTopic || !d.SharesStampWith(arrived) {
			continue
		}
		address := player.Addr{Interf: d.Interf, Index: d.Index}
		earlier := v.robot.Last(address)
		if earlier != nil && earlier.Kind == d.Kind && v.robot.Reports(address) {
			visit(earlier)
		}
	}
}

// endSteps precedes a message, or with nil the end of a connection. If that shows that an awaited reading will not come, the tests that have
// waited for it are made with the previous one. Otherwise a short dropout would lose a brief alarm.
func (f *feed) endSteps(next *player.Reading) {
	if next != nil && f.robot.Holding() { // the held scan may complete the step
		f.robot.ReleaseBefore(*next)
	}
	for _, device := range f.health.Stamps.EndSteps(next) {
		for _, s := range f.sessions {
			if a := f.robot.Last(device); a != nil {
				s.eval.step.isOver = true
				s.testAgain(a)
				s.eval.step.isOver = false
			}
		}
	}
}

// testAgain makes the tests of a reading that have waited for the rest of its step.
func (s *Session) testAgain(a *view.Arrival) {
	isOver := s.eval.step.isOver
	if isOver && s.ticker != nil {
		s.ticker.evaluateWaiting(a, s.epoch)
	}
	s.eval.sample(&s.load, a)
	if s.blind {
		return
	}
	if isOver {
		tested := *a
		s.emitPostponed(func(m postponedMatch) bool { return m.device == tested.Device.Addr })
		*a = tested
	}
	s.findMatches(a)
	if len(s.found) > 0 {
		s.emit(a)
	}
	if kinds := s.eval.severalEvents(a); isOver && kinds != 0 {
		s.testBesideOtherEvents(a, kinds)
	}
	if s.config.Retested != nil {
		s.config.Retested(a)
	}
}

// evaluateWaiting is testAgain for the arguments of fleet functions.
func (t *ticker) evaluateWaiting(a *view.Arrival, epoch uint32) {
	at, ok := t.momentOf(a, epoch)
	if ok && len(t.contributor.contributions) > 0 && t.contributor.take(a, at) {
		t.reportValues(epoch)
	}
}
