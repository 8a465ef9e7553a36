package pilot

import (
	"time"

	"callboard/bridge/drive/motion"
	"callboard/player/client"
)

// pausedStageError refuses a command that would wait in the socket, and run long after its ttl.
type pausedStageError struct{}

func (pausedStageError) Error() string {
	return "Stage does not answer, and may be paused in its window; until it resumes, only stops are sent"
}

// Unwrap lets stops pass the fence, and shows Player programs a robot that is away.
func (pausedStageError) Unwrap() []error { return []error{motion.ErrServerSilent, client.ErrAway} }

func (s *Server) silentSince() time.Time {
	if s.SilentSince == nil {
		return time.Time{}
	}
	return s.SilentSince()
}

func (s *Server) mayBePaused() bool { return !s.silentSince().IsZero() }

// NoteSilence makes the pilot look at Server.SilentSince.
func (p *Pilot) NoteSilence() { p.update(func(*motion.Machine) {}) }
