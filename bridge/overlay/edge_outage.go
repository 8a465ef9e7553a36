package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
)

// Edges notice the start and the end of a source's outage at different times. A client that moves
// between them would get the outage twice, if its new edge corrected it from older knowledge.

// mayLagClient reports whether a client may know better than this edge if a robot's source is reachable.
// That ends within outPeriods, when the source has answered or counts as unreachable.
func (b *edge) mayLagClient(s *session, v *roster, robot string, up bool) bool {
	if v.broker == b.cfg.ID {
		return false
	}
	if reconcile.Away(&s.belief, robot) {
		answers := v.heardOf() && b.network.Reaches(v.broker)
		return up && !answers
	}
	runningAt := s.sawRunning(v)
	return v.out && runningAt > v.heard && b.now < runningAt+outPeriods*api.Instant(b.cfg.Heartbeat)
}

// sawRunning returns the last time at which a client's hello shows that a source ran, or 0.
// Roster versions are times, of a clock that may be ahead.
func (s *session) sawRunning(v *roster) api.Instant {
	return min(api.Instant(s.feed(v.broker).Hello), s.helloAt)
}

// beganAfterRemoval reports whether a session is too new to have known a removed robot.
func (s *session) beganAfterRemoval(a *api.Availability) bool {
	return a.Removed && s.birth.Revision > a.Gone // versions and revisions are both times
}
