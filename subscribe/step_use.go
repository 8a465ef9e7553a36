package subscribe

import (
	"math/bits"

	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// This file derives what a subscription needs from the barrier.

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

// isTestedBesideOthers reports whether a reading that tests the condition can lack one of some kinds.
func (s *Subscription) isTestedBesideOthers(kinds view.Kinds) bool {
	const unstepped = view.Kinds(1<<view.KindTopic | 1<<view.KindPose | 1<<view.KindNearest)
	kinds &^= unstepped
	return kinds != 0 && (s.Kinds() == 0 || bits.OnesCount32(uint32(kinds|s.Kinds()&^unstepped)) > 1)
}

// findAwaitedKinds returns the kinds that the selections read, or 0 if they never wait.
func (s *Subscription) findAwaitedKinds() (kinds view.Kinds) {
	for _, sel := range s.selected {
		if sel.program.UsesProximity() { // it sees the step at its tick
			continue
		}
		kinds |= sel.program.Mentioned() | agedKindsOf(sel.program)
		if sel.program.UsesBase() {
			kinds |= view.KindPosition.Set()
		}
	}
	if s.OnTicks() || s.Spec.Messages || !s.isTestedBesideOthers(kinds) {
		return 0
	}
	return kinds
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

// hasStepWork reports whether any match or test can wait for the rest of its step, beyond what states always do.
func (s *Session) hasStepWork() bool {
	snap := s.index.snapshot
	return snap.stepUsers > 0 || snap.repeatedForSeveral > 0 && s.eval.robot.Several() != 0
}
