package subscribe

import (
	"math"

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

// reviewPose reports what has changed about the robot's pose without a reading.
func (s *Session) reviewPose() {
	if s.robot.Devices() == 0 && s.by == nil {
		s.begin() // nothing else makes a robot that has never been up follow the demand for poses
	}
	s.reviewParking()
}

// UnplacedRobots returns, sorted, the robots that were missing from the latest tick that was
// tested. The caller must not change the result.
func (s *Session) UnplacedRobots() []string {
	if t := s.ticker; t != nil && t.selected {
		return t.unplaced
	}
	return nil
}

// losesPose reports whether a reading withdraws the robot's previous pose from the ticks.
func (s *Session) losesPose(a *view.Arrival) bool {
	if !a.IsBase() {
		return false
	}
	// By timestamp, a repeated pose grows old by itself.
	frozen := s.matcher.proximity.Arrival && a.Prev.Position != nil && a.Prev.Position.Time == a.Time
	return a.Now.Position.Lost() || frozen && s.isStale(s.robot.BaseInput())
}

// reportLostPose leaves the robot out of the ticks from a time in µs on.
func (s *Session) reportLostPose(at int64) {
	t := s.ticker
	if !t.placed {
		return
	}
	t.pose.X = math.NaN()
	t.pose.Parked = false
	t.reached = at
	lost := t.pose
	lost.Time = at
	lost.Through = at
	lost.Epoch = s.epoch
	s.config.Report(lost)
}

func lacksSource(s *view.State) bool { return s.Pose == nil && s.Position != nil && s.Position.Lost() }

// endPoseStates ends the states that need a pose whose source has just been lost. Readings
// do not test their conditions until it returns.
func (s *Session) endPoseStates(a *view.Arrival) {
	if !lacksSource(&a.Now) || lacksSource(&a.Prev) {
		return
	}
	s.found = s.found[:0]
	for e, st := range s.states { // emit sorts
		needsPose := e.sub.UsesWorldFrame() && !e.sub.program.Partial()
		if s.owns(e) && needsPose && s.robot.Rebase(a, s.robot.Base(e.sub.wantsDevice)).IsBase() {
			s.endState(e, st)
		}
	}
	if len(s.found) > 0 {
		s.emitBlind(a)
	}
}
