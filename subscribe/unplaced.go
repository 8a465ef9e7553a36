package subscribe

import (
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// ExpectPose sets whether the robot is missed in its world's ticks even before it has had a
// position device. The next Review or Up reports that.
func (s *Session) ExpectPose(expected bool) {
	if s.expected && !expected && !s.mobile && s.ticker != nil {
		s.config.Report(proximity.Report{Robot: s.config.Robot, Kind: proximity.Gone, Removed: true})
	}
	s.expected = expected
}

// UnplacedRobots returns, sorted, the robots that were missing from the latest tick that was
// tested. The caller must not change the result.
func (s *Session) UnplacedRobots() []string {
	if t := s.ticker; t != nil && t.frames.Selected {
		return t.frames.Unplaced
	}
	return nil
}

func lacksSource(s *view.State) bool { return s.Pose == nil && s.Position != nil && s.Position.Lost() }

// endPoseStates ends the states that need a pose whose source has just been lost. Readings
// do not test their conditions until it returns.
func (s *Session) endPoseStates(a *view.Arrival) {
	if !lacksSource(&a.Now) || lacksSource(&a.Prev) {
		return
	}
	s.found = s.found[:0]
	for e, st := range s.policies.states { // emit sorts
		needsPose := e.sub.UsesWorldFrame() && !e.sub.program.Partial()
		if s.eval.owns(e) && needsPose && s.eval.robot.Rebase(a, s.eval.robot.Base(e.sub.wantsDevice)).IsBase() {
			s.endState(e, st)
		}
	}
	if len(s.found) > 0 {
		s.emitBlind(a)
	}
}
