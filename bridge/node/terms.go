package node

import (
	"time"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/shadow"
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

// takeBeside takes what goes to the standby with the next batch. Without one nothing
// is noted.
func (n *Node) takeBeside() []byte {
	r := n.config.Recorder
	if r == nil || n.terms == nil || !r.Wanted() {
		n.beside = nil
		return nil
	}
	if !n.terms.Followed() {
		r.Want(false)
		n.beside = nil
		return nil
	}
	if news := n.broker.RosterSince(n.roster); news != nil {
		n.roster, n.beside = news.Version, shadow.Append(n.beside, (*shadow.Roster)(news))
	}
	beside := r.Take(n.beside)
	n.beside = nil
	return beside
}

// tellStandby does so though nothing else is to be stored.
func (n *Node) tellStandby() {
	n.stepping.Lock()
	defer n.stepping.Unlock()
	if n.started && !n.stepped {
		n.hold(nil, nil)
	}
}

// FollowRoster has a broker that is not run take what has become of the active's robots.
func (n *Node) FollowRoster(x *shadow.Roster) {
	if x.Whole || n.past == nil {
		n.past = map[string]api.Availability{}
	}
	for _, a := range x.Robots {
		n.past[a.Robot] = a
	}
}

// sendBeside queues an item for the standby, as a batch of its own.
func (n *Node) sendBeside(x shadow.Item) {
	n.later(func() {
		n.carryOut() // before it
		if all, isSets := x.(*shadow.Sets); isSets && !all.More {
			n.roster = 0 // the whole roster follows the last of the sets
		}
		n.beside = shadow.Append(n.beside, x)
		n.hold(nil, nil)
	})
}
