package overlay

import "callboard/bridge/overlay/api"

// edge is the broker as the edge of its clients: sessions, connections, inboxes,
// and what clients believe.
type edge struct {
	*step
	source   edgeToSource
	network  edgeToNetwork
	registry edgeToRegistry

	windowCount int // of each key; never more than half of what an inbox may hold
	windowBytes int

	sessions map[string]*session
	ids      map[string][]*session // by client id, of whichever tokens
	order    []*session            // by client
	conns    map[api.Conn]*conn
	far      map[api.Handle]*inbox // of keys whose source is elsewhere
	touched  []*session            // reconciled when the step ends
	pace     pace
	inReview []*inbox // whose ways up are looked at when the step ends

	rosters      map[api.BrokerID]*roster     // this broker's own, which is the source's, among them
	excusedSince map[api.BrokerID]api.Instant // see OnAlive

	fleetNames   fleetNames
	countedFleet int // Fleet.Size at the last countStates
}

// Take takes what the source of a key, or its old edge, says to the edge of its
// client.
func (b *edge) Take(m api.Message) {
	switch m := m.(type) {
	case *api.HeadMessage:
		if in := b.inboxOf(m.Key); in != nil && in.far != nil {
			in.far.head = max(in.far.head, m.Last)
		}
	case *api.ForkMessage:
		if in := b.inboxOf(m.Key); in != nil && in.far != nil {
			b.onFork(in, m)
		}
	case *api.EventMessage:
		if in := b.inboxOf(m.Key); in != nil {
			b.event(in.session, m)
		}
	case *api.ReplayMessage:
		if in := b.inboxOf(m.Key); in != nil && in.far != nil {
			for i := range m.Items {
				b.arrive(in, m.Items[i])
			}
			b.pump(in)
		}
	case *api.GoneMessage:
		if in := b.inboxOf(m.Key); in != nil {
			b.endFar(in, m.Stamp)
		}
	case *api.BrokenMessage: // B1
		b.stats.Orphaned++
		if in := b.inboxOf(m.Key); in != nil && in.far != nil {
			b.outdate(in)
			b.inReview = append(b.inReview, in)
		}
	}
}

// Notified takes a notification of another source broker.
func (b *edge) Notified(r *api.Reading, h *api.KeyHit) {
	if in := b.inboxOf(h.Key); in != nil && in.far != nil {
		b.arrive(in, api.ItemOf(h, r))
		b.renewIfLeftBehind(in)
		b.pump(in)
	}
}

// event takes what is not numbered: a subscription that failed, how many robots
// match, or a skip.
func (b *edge) event(s *session, m *api.EventMessage) {
	if len(m.Skipped) > 0 {
		b.tellSkipped(s, m.Key.Source, m.Skipped)
		return
	}
	if m.Error != nil {
		if sub := s.subs[m.Error.ID]; sub != nil {
			b.tellFailed(s, sub, m.Error)
		}
		return
	}
	for _, c := range m.Counts {
		if sub := s.subs[c.ID]; sub != nil {
			sub.count(m.Key.Source, c.Robots)
		}
	}
	s.heardOf(m.Key.Source, m.Set)
	if in := b.inboxOf(m.Key); in.far != nil {
		in.far.snapshot.asked = 0 // a source does not answer while it installs a set
	}
	b.retryAfterAnswer(s)
	b.settlePending(s)
}
