package node

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// TestBusy: a broker that waits for work is not busy, however long; one that hangs is.
func TestBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := begin(t, nil).node
		<-time.After(5 * time.Second)
		idle, hanging := n.Busy(), time.Duration(0)
		n.ask(context.Background(), func() {
			<-time.After(5 * time.Second)
			hanging = n.Busy()
		})
		if idle != 0 || hanging != 5*time.Second {
			t.Errorf("busy for %v when idle, for %v when it has hung for 5s", idle, hanging)
		}
	})
}

// history is the terms of a side that knows only one.
type history struct {
	Terms
	term uint64
}

func (h history) Served(term uint64) bool { return term == h.term }

// TestForeignLink: the rules are told of a neighbour that was served in an unknown term.
func TestForeignLink(t *testing.T) {
	n := newBench(t, nil).node
	n.terms = history{term: 1}
	h := n.Neighbours()
	for _, term := range []uint64{2, 1} {
		h.Served("b2", term)
		h.Up("b2", term)
		if up := queue.Take(n.queue, nil)[0].in.(*api.LinkUp); up.Foreign != (term != 1) {
			t.Errorf("served in term %d: %+v", term, up)
		}
	}
}

// termsHeard is an outbox that keeps the term of each heartbeat.
type termsHeard struct {
	recorded
	terms []uint64
}

func (h *termsHeard) Send(m any) {
	if beat, is := m.(*protocol.Heartbeat); is {
		h.terms = append(h.terms, beat.Term)
	}
}

// A client that names a term claims that its numbers are of that term's history. That is true
// only after the welcome.
func TestNoTermBeforeWelcome(t *testing.T) {
	n := newBench(t, nil).node
	n.term = 18
	out := &termsHeard{}
	conn := api.Conn(n.Connect(out, "test"))
	n.do(&api.Heartbeat{}, false)
	n.do(&api.Send{Conn: conn, Message: &protocol.Welcome{}}, false)
	n.do(&api.Heartbeat{}, false)
	if want := []uint64{0, 18}; !slices.Equal(out.terms, want) {
		t.Errorf("heartbeats name the terms %v, want %v", out.terms, want)
	}
}
