package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// predecessorWait is for how many periods a new session watches the edge of the one before it.
// By then that edge has sent its Told, or is known to be unreachable.
const predecessorWait = 8

// predecessor is what a session knows of the one that it has replaced. It is not stored.
type predecessor struct {
	edge       api.BrokerID // that has yet to say whether notifications were waiting
	isRemote   bool         // if there was one, it was at another edge
	isLost     bool         // they were, or may have been, and the client may not know it yet
	isReported bool
}

// mayHaveWaiting reports whether ending a session could lose notifications.
func (b *edge) mayHaveWaiting(s *session) bool {
	if s.predecessor.isLost {
		return true
	}
	if len(s.subs) == 0 {
		return false
	}
	return s.unsure || slices.ContainsFunc(s.inboxes, func(in *inbox) bool {
		if !in.buf.Empty() || in.ended && !in.endTold {
			return true
		}
		return in.far != nil && (in.known() > in.buf.Last || !b.network.Reaches(in.key.Source))
	})
}

// predecessorOf judges the session that a hello replaces. Call it before that session ends.
func (b *edge) predecessorOf(client string) predecessor {
	if s := b.sessions[client]; s != nil && s.elsewhere == 0 {
		return predecessor{isLost: b.mayHaveWaiting(s)}
	}
	return predecessor{edge: b.registry.EdgeOf(client), isRemote: true}
}

// locatePredecessor takes the previous session's edge from the registry's first answer. If that
// names none, it assumes a loss while the registry may lack clients.
func (b *edge) locatePredecessor(s *session, edge api.BrokerID) {
	s.predecessor.edge = edge
	if edge == "" && s.predecessor.isRemote && b.registry.MayLackClients() {
		b.settlePredecessor(s, true)
	}
}

// watchPredecessor assumes a loss if the previous session's edge cannot be asked. Call it each period.
func (b *edge) watchPredecessor(s *session) {
	p := &s.predecessor
	switch {
	case p.edge == "":
	case p.edge == b.cfg.ID || api.Duration(b.now-s.began) > predecessorWait*b.cfg.Heartbeat:
		p.edge = ""
	case !b.network.Reaches(p.edge):
		b.settlePredecessor(s, true)
	}
}

func (b *edge) settlePredecessor(s *session, isLost bool) {
	s.predecessor.edge = ""
	s.predecessor.isLost = s.predecessor.isLost || isLost
	b.reportDiscarded(s)
}

// confirmReport takes a sign that the client has had its welcome, and so the report that follows it.
func (p *predecessor) confirmReport() { p.isLost = p.isLost && !p.isReported }

// reportDiscarded reports a loss once, as soon as the client is connected.
func (b *edge) reportDiscarded(s *session) {
	p := &s.predecessor
	if !p.isLost || p.isReported || s.conn == nil {
		return
	}
	p.isReported = true
	const why = "the client started without resuming its previous session, so any notifications that waited there were discarded"
	b.send(s.conn.id, &protocol.Discarded{Op: protocol.OpDiscarded, Why: why})
}
