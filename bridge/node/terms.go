package node

import (
	"maps"
	"slices"
	"time"

	"callboard/subscribe/protocol"
)

// tellTerm tells connections and links in which term what a batch puts out goes out,
// before it does.
func (n *Node) tellTerm(batch uint64) {
	if n.terms == nil {
		return
	}
	if term := n.terms.Term(batch); term != n.term {
		n.term = term
		if n.links != nil {
			n.links.Announce(term)
		}
		n.beat(&protocol.Heartbeat{
			Op: protocol.OpHeartbeat, Broker: string(n.config.Overlay.ID), Time: float64(n.instant()) / 1e6, Term: term,
		})
	}
}

// Busy returns for how long the broker's goroutine has been at one piece of work; 0 while
// it waits for some. Any goroutine may ask.
func (n *Node) Busy() time.Duration {
	since := n.busySince.Load()
	if since == 0 {
		return 0
	}
	return time.Duration(int64(n.instant())-since) * time.Microsecond
}

// beat sends all connections a heartbeat. Only those that have their welcome learn the term.
// Until then, a takeover can lose the hello that ended another side's sequences, and a client
// that names this term in its next hello would get no gap.
func (n *Node) beat(m *protocol.Heartbeat) {
	n.connsMu.Lock()
	all := slices.AppendSeq(make([]*conn, 0, len(n.conns)), maps.Values(n.conns))
	n.connsMu.Unlock()
	termless := *m
	termless.Term = 0
	for _, c := range all {
		if c.welcomed {
			c.out.Send(m)
		} else {
			c.out.Send(&termless)
		}
	}
}

// termed returns a message as a side of a pair sends it.
func (n *Node) termed(m any) any {
	if w, is := m.(*protocol.Welcome); is && n.terms != nil {
		w.Term = n.term
		if n.config.Sides != nil {
			w.Sides = n.config.Sides()
		}
	}
	return m
}
