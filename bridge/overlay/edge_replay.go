package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/internal/smallmap"
)

// A client that reports no belief may have received more than its hello says: notifications
// wait in its queue, or arrive over the old connection during a move. It drops them when they
// come again, so they cannot undo a correction.

// findReplayEnd notes a source's last number, once no earlier connection can get a higher one.
func (b *edge) findReplayEnd(in *inbox) {
	s := in.session
	if s.belief.OfStates == reconcile.Exact || in.ended || smallmap.Has(&s.replayEnds, in.word) {
		return
	}
	last := in.buf.Last
	if in.far != nil && s.changes > 0 {
		route := b.network.RouteOf(in.key)
		if route == nil || route.Up == "" || !b.complete(in) {
			return
		}
		last = max(last, in.far.snapshot.last)
	}
	smallmap.Put(&s.replayEnds, in.word, last)
}

// mayReplay reports whether the client may have had a number without reporting it.
func (in *inbox) mayReplay(seq uint64) bool {
	s := in.session
	if s.belief.OfStates == reconcile.Exact {
		return false
	}
	return !smallmap.Has(&s.replayEnds, in.word) || seq <= smallmap.Get(&s.replayEnds, in.word)
}

// mayDropReplays reports whether a client that leaves may drop the replay of a state that it lacks.
func (s *session) mayDropReplays() bool {
	unacknowledged := slices.ContainsFunc(s.inboxes, func(in *inbox) bool { return in.told > in.buf.Num })
	return unacknowledged || s.belief.MayDrop || s.corrections.last > 0
}

// replayPending reports whether a number that it may have had has yet to be sent.
func (in *inbox) replayPending() bool { return !in.ended && in.mayReplay(in.sent()+1) }

// suspectRestarted is called when a robot goes away. A move can restart a subscription whose first
// state the client has read. The source has then forgotten that state, and sends no false for it.
func (b *edge) suspectRestarted(s *session, source api.BrokerID, robot string) {
	in := s.follower(source)
	if !b.networked || in == nil || !in.mayReplay(1) {
		return
	}
	if b.suspect(s, robot, &in.states) {
		b.setUnsettled(s, true) // ahead of the event, which the next connection would not repeat
	}
}

// mayLackOutage reports whether an earlier connection may have lost the corrections for a robot's
// outage. A client without roster versions has no mark that would rule that out.
func (s *session) mayLackOutage(a *api.Availability) bool {
	inDoubt := s.unsettled && s.belief.OfStates == reconcile.Unknown
	if a == nil || !a.Up {
		return inDoubt || !s.versions
	}
	return inDoubt && a.Gone > s.birth.Revision // versions and revisions are both times
}
