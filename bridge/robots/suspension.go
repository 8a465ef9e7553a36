package robots

import "callboard/bridge/robots/blind"

// suspension times how long a reset has kept a robot's readings from conditions. It requires the testing lock.
type suspension struct {
	since      float64 // s; 0 if there is none
	isReported bool
}

// note takes player.Annotation.Resetting.
func (s *suspension) note(isResetting bool, now float64) {
	if !isResetting {
		s.since = 0
	} else if s.since == 0 {
		s.since = now
	}
}

// review updates isReported, and reports whether it has changed.
func (s *suspension) review(now float64) bool {
	wasReported := s.isReported
	s.isReported = s.since != 0 && now-s.since > blind.ResetAllowance.Seconds()
	return s.isReported != wasReported
}
