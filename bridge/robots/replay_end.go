package robots

import (
	"callboard/player/client"
	"callboard/subscribe/protocol"
)

// takePlayback implements client.Config.Playback. The state outlasts the connection, because a
// finished replay may be stopped before its subscribers have asked.
func (s *session) takePlayback(state client.Playback) { s.playback.Store(int32(state)) }

// replayState returns Robot.Replay.
func (r *robot) replayState() string {
	state := client.Playback(r.session.playback.Load())
	switch {
	case state == client.NotReplayed:
		return ""
	case state == client.Ended && !r.hasPendingMatches():
		return protocol.ReplayEnded
	}
	return protocol.ReplayPlaying
}

// hasPendingMatches reports whether a tick may still give a match of the readings so far.
func (r *robot) hasPendingMatches() bool {
	s := r.session
	expectsFrame := s.owner.comparing.hub.ExpectsFrame(s.server.World)
	s.testing.Lock()
	defer s.testing.Unlock()
	return r.matching.CountHeld() > 0 || expectsFrame && r.matching.AwaitsTick()
}
