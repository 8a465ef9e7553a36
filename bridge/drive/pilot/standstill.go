package pilot

import (
	"math"
	"sync"

	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/view"
)

const (
	standstillTime = 1    // s on the robot's clock, so that a paused simulation does not count
	visibleRate    = 0.02 // m/s or rad/s; a slower motion may not show in the odometry
	goalTolerance  = 0.5  // m; a driver may consider a nearer goal reached
)

// standstill detects a position2d device that is commanded to move and does not.
type standstill struct {
	cause string // replaces the hints for Player drivers; "": none

	mu     sync.Mutex
	device player.Addr // zero: no motion is expected
	goal   *iface.Pose2D
	seen   bool // pose and since are set
	pose   iface.Pose2D
	since  float64
	stamps view.Stamps // of the device, since seen was set
	warned bool        // since the robot last moved

	isOnlySideways bool // the velocity that is expected
}

// expect notes the last command sent to a device; nil is a stop.
func (s *standstill) expect(a player.Addr, body any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := demandOf(body)
	if to, ok := body.(*iface.Position2DCmdPos); ok {
		s.seen, s.device, s.goal = s.seen && s.device == a, a, &to.Pos
	} else if max(norm(d.linear), norm(d.angular)) >= visibleRate {
		s.seen, s.device, s.goal = s.seen && s.device == a, a, nil
		velocity, isVelocity := body.(*iface.Position2DCmdVel)
		s.isOnlySideways = isVelocity && velocity.Vel == iface.Pose2D{Py: velocity.Vel.Py}
	} else if s.device == a {
		s.device = player.Addr{}
	}
}

// observe takes a reading, and returns a likely cause once for each standstill.
func (s *standstill) observe(h player.Header, state *iface.Position2DData) (hint string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.device != layout.Bare(h.Addr) {
		return ""
	}
	if !s.seen {
		s.stamps = view.Stamps{}
	}
	switch now, reset := s.stamps.Take(h.Timestamp); {
	case s.goal != nil && math.Hypot(s.goal.Px-state.Pos.Px, s.goal.Py-state.Pos.Py) < goalTolerance:
		s.device = player.Addr{}
	case !s.seen || state.Pos != s.pose || reset:
		s.warned = s.warned && !s.seen
		s.seen, s.pose, s.since = true, state.Pos, now
	case !s.warned && now-s.since >= standstillTime:
		s.warned = true
		if s.goal == nil && s.isOnlySideways && state.Stall == 0 {
			return sidewaysHint
		}
		if s.cause != "" {
			return s.cause
		}
		if state.Stall != 0 {
			return "it reports a stall; check for an obstacle, and that motor_power is on"
		}
		if s.goal != nil {
			return "its driver may ignore goto, or motor_power may be off"
		}
		return "its motors may be off; send motor_power on, or set motor_power = true in [[player]]"
	}
	return ""
}
