package subscribe

import (
	"callboard/subscribe/input"
	"callboard/subscribe/internal/health"
)

// RobotClock is how a robot's time stands.
type RobotClock struct {
	Time     float64 `json:"time"`     // s
	Trial    uint32  `json:"trial"`    // it counts the resets
	IsKnown  bool    `json:"known"`    // the robot is sending at a steady rate, or its simulator is known to be paused
	IsUp     bool    `json:"up"`       // one of its devices has a reading, and is not away
	IsSparse bool    `json:"sparse"`   // all its devices report only changes
	HasRead  bool    `json:"has_read"` // it has sent a reading, perhaps in an earlier connection
}

// RobotClock returns how the robot's time stands. It changes nothing.
func (s *Session) RobotClock() RobotClock {
	clock := RobotClock{Trial: s.Trial(), HasRead: s.Stats().Readings > 0}
	clock.Time, _ = s.Clock()
	devices := s.eval.robot.Reporting()
	clock.IsUp = len(devices) > 0
	clock.IsSparse = clock.IsUp && s.Inputs().Server != input.SimulatedServer
	for _, d := range devices {
		a := s.eval.robot.Last(d.Addr)
		if in := s.Inputs().Find(a.Name); in != nil && (in.IsStream() || s.Inputs().Server == input.SimulatedServer && !in.Published) {
			clock.IsSparse = false
			_, isFaulty := s.feed.health.PresentFault(in, health.FirstTimeout)
			clock.IsKnown = clock.IsKnown || !isFaulty
		}
	}
	return clock
}
