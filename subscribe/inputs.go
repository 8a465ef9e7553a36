package subscribe

import (
	"fmt"
	"math"

	"callboard/subscribe/input"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/view"
)

// Trial returns the robot's player.Annotation.Trial, as of its latest reading.
func (s *Session) Trial() uint32 { return s.feed.robot.Trial() }

// Inputs returns the record of the robot's inputs.
func (s *Session) Inputs() *input.Record {
	return s.feed.robot.Inputs()
}

// InputKinds returns the kinds of readings that the condition needs.
func (s *Subscription) InputKinds() (kinds []view.Kind) {
	for k := range view.Kind(view.NumKinds) {
		if k != view.KindPose && s.program.Inputs().Has(k.Set()) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// Review updates the Supply for an arrival time in s, and includes Wait. Call it several times a second.
func (s *Session) Review(now float64) {
	s.Inputs().Advance(now)
	s.Wait(now)
	if s.eval.robot.Devices() == 0 && s.by == nil {
		s.begin() // nothing else makes a robot that has never been up follow the demand for poses
	}
	if len(s.held) > 0 {
		s.expireHeld(now)
	}
	s.feed.health.Review(now)
	if t := s.ticker; t != nil {
		t.review(s.epoch)
		noteFleetLacks(&s.eval.lacks, s.demand, t)
	}
	for _, h := range s.eval.histories {
		if lack := h.invalidSample(); lack.Cause != "" {
			health.NoteFault(&s.eval.lacks.Windows, h.entry.sub.Digest(), lack)
		}
	}
	s.eval.lacks.Settle(now)
	if s.config.Sight != nil {
		s.eval.lacks.Publish(s.eval.robot, &s.feed.health)
	}
}

// ClockWarning describes a device whose clock differs from the robot's others. It returns ""
// if there is none.
func (s *Session) ClockWarning() string {
	in, behind := s.Inputs().Skewed()
	if in == nil {
		return ""
	}
	side := "behind"
	if behind < 0 {
		side = "ahead of"
	}
	return fmt.Sprintf("the clock of %s is %.1f s %s another device of %q; the readings are aligned", in.Name, math.Abs(behind), side, s.config.Robot)
}

// IsTrue reports whether an installed subscription's condition was true at its latest test,
// even if not for as long as its `for` asks. It takes time in proportion to the true ones.
func (s *Session) IsTrue(sub *Subscription) bool {
	for e, st := range s.policies.states {
		if e.sub == sub && st.holds && !s.index.over(e) {
			return true
		}
	}
	return false
}

// PoseMoment returns the time of the robot's latest pose, as ticks count it. It reports false
// if there is none, or no ticks test the robot.
func (s *Session) PoseMoment() (view.Moment, bool) {
	t := s.ticker
	if t == nil || !t.poses.Placed || !t.frames.Selected {
		return view.Moment{}, false
	}
	return view.Moment{Epoch: t.poses.Pose.Epoch, Time: t.poses.Pose.Time}, true
}

// TickMoment returns the time of the tick that SessionConfig.Observe is being told of.
func (s *Session) TickMoment() view.Moment { return s.ticker.frames.Moment() }

// Jumps describes the steps in a robot's odometry that neither its velocity nor a command explains.
type Jumps = health.Jumps

// Jumps returns the jumps that have moved the robot's pose.
func (s *Session) Jumps() Jumps { return s.feed.health.Jumps() }

// ExpectJump excuses the next jump, because a command sets the pose or odometry. Safe for concurrent use.
func (s *Session) ExpectJump() { s.feed.health.ExpectJump() }
