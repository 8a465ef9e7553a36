package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/view"
)

// A condition that uses pose, inside or distance sees one position device, the
// base, and each subscription can select its own. Values are shared between all
// conditions, so a robot with several position devices tests a reading in passes:
// one for the conditions that need no base, then one for each base in use.

// Values of Session.pass besides the number of a position device.
const (
	onlyPass  = -1
	plainPass = -2
)

// findInPasses tests a reading of a robot with several position devices.
func (s *Session) findInPasses(a *view.Arrival) {
	s.findIn(plainPass, a)
	from, to := 0, s.eval.robot.Positions()
	if to > 0 && s.index.snapshot.selectBase == 0 {
		from = s.eval.robot.Base(nil)
		to = from + 1
	}
	for base := from; base < to; base++ {
		if b := s.eval.robot.Rebase(a, base); a.Kind != view.KindPosition || b.IsBase() {
			s.findIn(base, b)
		}
	}
	s.eval.see(a)
}

// beginPass makes a reading the one that conditions see.
func (s *Session) beginPass(pass int, a *view.Arrival) {
	s.eval.see(a)
	s.reading++
	beginPass(&s.eval.results)
	s.pass, s.unplaced = pass, false
	if p := a.Now.Position; p != nil {
		_, placed := p.World()
		s.unplaced = !placed
	}
}

// findWithSelection runs one pass with the present selection of scanners.
func (s *Session) findWithSelection(pass int, a *view.Arrival) {
	s.beginPass(pass, a)
	before := len(s.sure)
	readsUnseen := false
	for _, k := range [...]int{int(a.Kind), everyKind} {
		for _, r := range s.index.byKind[k] {
			if s.look(r, a) {
				readsUnseen = true
			}
		}
		if len(s.policies.watching[k]) > 0 {
			s.watchers(k, a)
		}
	}
	if s.eval.step.arrived != 0 { // these have one kind
		s.sure = s.sure[:before]
	} else if pass != onlyPass || s.unplaced || a.Kind == view.KindTopic || a.HasSeveralScanners() || s.otherEvent() != nil || s.eval.step.isOver {
		kept := slices.DeleteFunc(s.sure[before:], func(e *entry) bool { return !s.tests(e.sub, a) })
		s.sure = s.sure[:before+len(kept)]
	}
	if readsUnseen {
		kept := slices.DeleteFunc(s.sure[before:], s.eval.restsOnUnseen)
		s.sure = s.sure[:before+len(kept)]
	}
}

// restsOnUnseen reports whether only invalid beams have made the index find an entry.
func (v *evaluator) restsOnUnseen(e *entry) bool {
	return e.program.program.ReadsUnseen(&v.env) && !v.evaluate(e.program).truth
}

// tests reports whether the current pass tests a subscription on a reading. A
// robot whose correction is pending is neither inside nor outside any zone.
func (s *Session) tests(sub *Subscription, a *view.Arrival) bool {
	switch {
	case sub.OnTicks():
		return s.eval.testsAtTick(sub, a)
	case s.eval.step.isSecondTest() && !s.eval.conditionHasWaited(sub):
		return false
	case sub.ignoresTopic(a), !sub.wantsArrival(a), s.unplaced && sub.UsesWorldFrame() && !sub.program.Partial():
		return false
	case a.HasSeveralScanners() && !s.eval.testsWithScanners(sub, a), s.skipsOtherEvent(sub):
		return false
	case s.pass == onlyPass:
		return true
	case !sub.program.UsesBase():
		return s.pass == plainPass
	}
	return s.pass == s.eval.robot.Base(sub.wantsDevice)
}

// countBased adds n to the snapshot's counts that a subscription belongs to.
func (s *snapshot) countBased(sub *Subscription, n int) {
	s.countSelection(sub, n)
	if sub.program.UsesBase() {
		s.useBase += n
		if len(sub.Spec.Devices) > 0 {
			s.selectBase += n
		}
	}
}

// UsesWorldFrame reports whether the condition uses pose, inside or proximity.
func (s *Subscription) UsesWorldFrame() bool { return s.program.UsesWorldFrame() || s.OnTicks() }

// PoseSource returns where the correction of the robot's pose comes from. It
// reports false if the robot has no position device. Safe for concurrent use.
func (s *Session) PoseSource() (player.PoseSource, bool) {
	n := s.status.source.Load()
	return player.PoseSource(max(n, 1) - 1), n > 0
}

// Correction returns the pose of the base's odometry frame in the world frame. It reports
// false while that is not known.
func (s *Session) Correction() (player.Transform, bool) { return s.eval.robot.Correction() }
