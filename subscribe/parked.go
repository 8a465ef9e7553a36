package subscribe

import (
	"sync/atomic"

	"callboard/player/input"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// commands is what the robot was told to do. Its fields are set from other goroutines.
type commands struct {
	toMove    atomic.Bool // no stop has followed, and no reading has shown the motion
	sincePose atomic.Bool // there was a motion since the latest pose, even if it has been stopped
	toJump    atomic.Bool // its pose or odometry was set since the last jump
}

// Commanded takes a motion that was sent to the robot, or with false a stop. A parked robot must
// report again after a motion, or it loses its pose. Safe for concurrent use.
func (s *Session) Commanded(motion bool) {
	s.commands.toMove.Store(motion)
	if motion {
		s.commands.sincePose.Store(true)
	}
}

// noteMotion takes a new reading of the base.
func (c *commands) noteMotion(p *view.Position) {
	clearFlag(&c.sincePose)
	if moves(p) {
		clearFlag(&c.toMove)
	}
}

func moves(p *view.Position) bool { return p.VX != 0 || p.VY != 0 || p.VYaw != 0 }

// parks reports whether a reading of the base keeps the robot placed until the next one.
func (s *Session) parks(a *view.Arrival) bool {
	if moves(a.Now.Position) {
		return false
	}
	base := s.robot.BaseInput()
	expectedAgain := a.Device.Annotation.Published && base.Period().Regular()
	commanded := s.commands.toMove.Load() || s.commands.sincePose.Load()
	return !commanded && !expectedAgain && !s.isStale(base)
}

func (s *Session) isStale(in *input.Input) bool {
	expiry := s.Inputs().Expiry(in, input.Need{First: firstTimeout})
	return !expiry.Current() && expiry.Fault == input.Stale
}

// clearFlag returns a flag's value and clears it. It avoids a write for each reading.
func clearFlag(flag *atomic.Bool) bool { return flag.Load() && flag.Swap(false) }

// reviewParking notifies the stage that a parked robot has been commanded to move.
func (s *Session) reviewParking() {
	t := s.ticker
	if t == nil || !t.placed || !t.pose.Parked || !s.commands.sincePose.Load() {
		return
	}
	t.pose.Parked = false
	s.config.Report(proximity.Report{Robot: s.config.Robot, Kind: proximity.Progress, Time: t.pose.Time, Through: t.pose.Through, Unparked: true})
}
