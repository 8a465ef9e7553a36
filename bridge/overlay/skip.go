package overlay

import (
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// testsSkipped reports to a client that its tests are being skipped. The gap reaches it wherever it
// is, also after an absence; it has one number, because the count of lost matches is unknown.
func (b *source) testsSkipped(in *TestsSkipped) {
	e := b.entries[in.Handle]
	if e == nil || e.ended {
		return
	}
	b.extend(e)
	seq := e.next
	e.next++
	b.stats.Given++
	b.lose(e, seq, seq)
	// An older edge ignores an error of no subscription. Without one, it would take the message for counts.
	ignored := &protocol.Error{Op: protocol.OpError, Code: protocol.Overloaded}
	b.network.Down(e.key, &EventMessage{Key: e.key, Error: ignored, Skipped: in.Robots})
}

// tellSkipped sends a client an overflow for each of a source's robots that it selects.
func (b *edge) tellSkipped(s *session, source BrokerID, robots []string) {
	v := b.rosters[source]
	if s.conn == nil || v == nil {
		return
	}
	for _, robot := range robots {
		if s.wants(robot) {
			b.tellEvent(s, v, reconcile.Event{Name: robot, State: protocol.RobotOverflow})
		}
	}
}

// KeyOf returns the key of a handle, unless it has ended.
func (b *Broker) KeyOf(h Handle) (Key, bool) {
	if e := b.source.entries[h]; e != nil && !e.ended {
		return e.key, true
	}
	return Key{}, false
}

// ClientAt returns the Key.Client of a connection's client, or "" if it has no session.
func (b *Broker) ClientAt(c Conn) string {
	if conn := b.edge.conns[c]; conn != nil {
		return conn.session.client
	}
	return ""
}
