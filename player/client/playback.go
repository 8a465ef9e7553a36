package client

import "callboard/player/checkpoint"

// Playback says whether a server is our replay, and how far that is.
type Playback int

// The states of a Playback.
const (
	NotReplayed Playback = iota // also Player's readlog, which does not report its end
	Playing                     // or paused, or about to start
	Ended                       // the handler has had every reading, and a Round after them
)

// reportPlayback calls Config.Playback. A connection that fails before Up reports nothing.
func (s *session) reportPlayback() {
	if s.cfg.Playback == nil || s.upAt.IsZero() {
		return
	}
	hasEnded := checkpoint.Pace(s.pace.Load())&checkpoint.Ended != 0
	switch {
	case !s.mayBeReplay:
		s.cfg.Playback(NotReplayed)
	case !hasEnded || !s.isDelivering:
		s.cfg.Playback(Playing)
	default:
		s.fresh = false
		s.cfg.Handler.Round()
		s.cfg.Playback(Ended)
	}
}

func (s *session) ruleOutReplay() {
	s.mayBeReplay = false
	s.reportPlayback()
}
