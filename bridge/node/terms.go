package node

import (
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
		n.conns.beat(&protocol.Heartbeat{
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
