package subscribe

import (
	"math/bits"

	"callboard/player"
	"callboard/subscribe/internal/stamps"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// With the trigger "every", each reading of a true step notifies. A reading that comes early is
// therefore tested again when another of its step arrives, until it has matched once.

// stepReadings is the state of those tests on one robot.
type stepReadings struct {
	arrived view.Kinds                    // whose reading causes the present tests; 0 outside them
	matched map[stamps.ID]map[*entry]bool // by the latest reading of each device
}

// testsEachReadingOfSteps reports whether the trigger is "every", and a reading of one kind can test
// the condition beside a reading of another.
func (s *Subscription) testsEachReadingOfSteps() bool {
	if trigger(&s.Spec) != protocol.TriggerEvery || s.OnTicks() {
		return false
	}
	return s.isTestedBesideOthers(s.stepKinds())
}

// isTestedBesideOthers reports whether a reading that tests the condition can lack one of some kinds.
func (s *Subscription) isTestedBesideOthers(kinds view.Kinds) bool {
	const unstepped = view.Kinds(1<<view.KindTopic | 1<<view.KindPose | 1<<view.KindNearest)
	kinds &^= unstepped
	return kinds != 0 && (s.Kinds() == 0 || bits.OnesCount32(uint32(kinds|s.Kinds()&^unstepped)) > 1)
}

// continueStep precedes the test of a reading, and does what has waited for it.
func (s *Session) continueStep(a *view.Arrival) {
	clear(s.steps.matched[stamps.IDOf(a)])
	tested := *a // the robot has one arrival for all devices
	s.emitPostponed(s.hasSelectedReadings)
	if s.index.snapshot.stepTests > 0 {
		s.testEarlierReadings(&tested)
	}
	*a = tested
}

// testEarlierReadings tests the readings of other kinds that share a new reading's stamp.
func (s *Session) testEarlierReadings(a *view.Arrival) {
	log := &s.feed.health.Stamps
	arrived := log.Find(stamps.IDOf(a))
	if arrived == nil || a.Kind == view.KindTopic || log.DueWith(arrived, a.Kind.Set()) != 0 {
		return
	}
	s.steps.arrived = a.Kind.Set()
	defer func() { s.steps.arrived = 0 }()
	for i := range log.Devices {
		d := &log.Devices[i]
		if d.Kind == a.Kind || d.Kind == view.KindTopic || !d.SharesStampWith(arrived) {
			continue
		}
		address := player.Addr{Interf: d.Interf, Index: d.Index}
		earlier := s.eval.robot.Last(address)
		if earlier == nil || earlier.Kind != d.Kind || !s.eval.robot.Reports(address) {
			continue
		}
		s.findMatches(earlier)
		if len(s.found) > 0 {
			s.emit(earlier)
		}
	}
}

// skipsEarlierReading reports whether the present test is one of testEarlierReadings that does not
// concern a subscription.
func (s *Session) skipsEarlierReading(sub *Subscription) bool {
	return s.steps.arrived != 0 && !(sub.testsSteps && sub.stepKinds().Has(s.steps.arrived))
}

// admitsMatch reports whether a condition that is true on the latest readings matches the tested one
// now. It does not if a reading that is due could change that, or if it has matched already.
func (s *Session) admitsMatch(e *entry) bool {
	device := s.eval.tested
	isRepeated := s.steps.arrived != 0 || s.eval.isStepOver
	if isRepeated && s.steps.matched[device][e] {
		return false
	}
	kinds := e.sub.stepKinds()
	if due := s.eval.dueOfAnyDevice(kinds); due != 0 && !s.eval.isStepOver && !s.eval.holdsWithoutDue(e, due) {
		s.feed.health.Stamps.Await(s.eval.testedDevice(), due, kinds)
		return false
	}
	if s.steps.matched == nil {
		s.steps.matched = map[stamps.ID]map[*entry]bool{}
	}
	if s.steps.matched[device] == nil {
		s.steps.matched[device] = map[*entry]bool{}
	}
	s.steps.matched[device][e] = true
	return true
}

// dueOfAnyDevice returns those of some kinds of which a reading of the tested step is still to come.
// Unlike predicted, it includes devices whose own reading would not test the same combination.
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
	if sub.testsSteps {
		s.stepTests += n
	}
	if sub.testsSteps || sub.awaitedKinds != 0 {
		s.stepUsers += n
	}
}
