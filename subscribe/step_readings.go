package subscribe

import (
	"math/bits"

	"callboard/player"
	"callboard/subscribe/internal/stamps"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// A reading that comes early is tested again when another of its step arrives, unless that one's own test
// stands for it. It does not if each reading notifies, if `devices` leaves it out, or beside several devices of a kind.

// stepUse says when a subscription's tests are repeated.
type stepUse uint8

const (
	neverRepeated stepUse = iota
	repeatedForSeveral
	alwaysRepeated
)

// findStepUse returns when a reading's tests of the subscription are repeated within its step.
func (s *Subscription) findStepUse() stepUse {
	samplesOthers := s.temporal() && s.awaitedKinds != 0
	switch {
	case s.OnTicks() || !s.isTestedBesideOthers(s.stepKinds()) && !samplesOthers:
		return neverRepeated
	case s.notifiesEachReading() || len(s.Spec.Devices) > 0:
		return alwaysRepeated
	}
	return repeatedForSeveral
}

// mayRepeatTests excludes limits and latches. Waiting for a second scanner that skips a step would
// let them begin or end later.
func (s *Subscription) mayRepeatTests() bool { return s.stepUse != neverRepeated && !s.isLimit() }

func (s *Subscription) notifiesEachReading() bool { return trigger(&s.Spec) == protocol.TriggerEvery }

// hasStepWork reports whether any match or test can wait for the rest of its step, beyond what states always do.
func (s *Session) hasStepWork() bool {
	snap := s.index.snapshot
	return snap.stepUsers > 0 || snap.repeatedForSeveral > 0 && s.eval.robot.Several() != 0
}

// isTestedBesideOthers reports whether a reading that tests the condition can lack one of some kinds.
func (s *Subscription) isTestedBesideOthers(kinds view.Kinds) bool {
	const unstepped = view.Kinds(1<<view.KindTopic | 1<<view.KindPose | 1<<view.KindNearest)
	kinds &^= unstepped
	return kinds != 0 && (s.Kinds() == 0 || bits.OnesCount32(uint32(kinds|s.Kinds()&^unstepped)) > 1)
}

// continueStep precedes the test of a reading, and does what has waited for it.
func (s *Session) continueStep(a *view.Arrival) {
	clear(s.matchedReadings[stamps.IDOf(a)])
	tested := *a // the robot has one arrival for all devices
	s.emitPostponed(s.hasSelectedReadings)
	if snap := s.index.snapshot; snap.alwaysRepeated > 0 || snap.repeatedForSeveral > 0 && s.eval.robot.Several() != 0 {
		s.testEarlierReadings(&tested)
	}
	*a = tested
}

// testEarlierReadings tests the readings of other kinds that share a new reading's stamp.
func (s *Session) testEarlierReadings(a *view.Arrival) {
	s.eval.eachEarlierReading(a, func(earlier *view.Arrival) {
		s.eval.sample(&s.load, earlier)
		s.findMatches(earlier)
		if len(s.found) > 0 {
			s.emit(earlier)
		}
		if s.config.Retested != nil {
			s.config.Retested(earlier)
		}
	})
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
	v.arrivedKind = kind.Set()
	defer func() { v.arrivedKind = 0 }()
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

// sampleEarlierReadings is testEarlierReadings for the history of a fleet function's argument.
func (h *history) sampleEarlierReadings(a *view.Arrival) {
	eval := h.eval
	if eval.robot.Several() == 0 || eval.isStepOver || !h.entry.sub.mayRepeatTests() {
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

// repeatsFor reports whether testEarlierReadings concerns an expression of a subscription that reads some kinds.
func (v *evaluator) repeatsFor(sub *Subscription, kinds view.Kinds) bool {
	isNeeded := sub.stepUse == alwaysRepeated || sub.stepUse == repeatedForSeveral && v.robot.Several()&kinds != 0
	return isNeeded && kinds.Has(v.arrivedKind) && sub.mayRepeatTests()
}

// repeatsSample reports whether testEarlierReadings concerns an operator.
func (h *history) repeatsSample(operator int) bool {
	o := &h.operators[operator]
	return o.Aged == 0 && h.eval.repeatsFor(h.entry.sub, h.track.sampledKinds(o)) && h.lacksPresentSample(operator)
}

// admitsMatch reports whether a condition that is true on the latest readings matches the tested one
// now. It does not if a reading that is due could change that, or if it has matched already.
func (s *Session) admitsMatch(e *entry) bool {
	device := s.eval.tested
	isRepeated := s.eval.arrivedKind != 0 || s.eval.isStepOver
	if isRepeated && s.matchedReadings[device][e] {
		return false
	}
	kinds := e.sub.stepKinds()
	if due := s.eval.dueOfAnyDevice(kinds); due != 0 && !s.eval.isStepOver && !s.eval.holdsWithoutDue(e, due) {
		s.feed.health.Stamps.Await(s.eval.testedDevice(), due, kinds)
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

// dueOfAnyDevice returns those of some kinds of which a reading of the tested step is still to come.
func (v *evaluator) dueOfAnyDevice(kinds view.Kinds) view.Kinds {
	others := kinds &^ v.tested.Kind.Set() &^ view.KindTopic.Set()
	if others == 0 || v.tested.Kind == view.KindTopic {
		return 0
	}
	tested := v.testedDevice()
	if tested == nil {
		return 0
	}
	return v.stampLog().DueWith(tested, others)
}

// countSteps adds n to the snapshot's counts of the subscriptions that can wait for a step.
func (s *snapshot) countSteps(sub *Subscription, n int) {
	switch sub.stepUse {
	case alwaysRepeated:
		s.alwaysRepeated += n
	case repeatedForSeveral:
		s.repeatedForSeveral += n
	}
	if sub.stepUse == alwaysRepeated || sub.awaitedKinds != 0 {
		s.stepUsers += n
	}
}
