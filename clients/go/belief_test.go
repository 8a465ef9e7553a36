package callboard

import (
	"errors"
	"strconv"
	"testing"
	"testing/synctest"

	"callboard/subscribe/protocol"
)

func TestLargeBelief(t *testing.T) {
	saved := &protocol.Belief{Robots: map[string]string{}}
	for i := range protocol.MaxBelievedRobots {
		saved.Robots[strconv.Itoa(i)] = "s"
	}
	c, err := New(Config{Brokers: []string{"ws://a/ws"}, Token: "secret", Resume: &State{Client: "c", Session: "one", Belief: saved}})
	if err != nil {
		t.Fatal(err)
	}
	if c.header().Get("Authorization") == "" || c.reportBelief() == nil {
		t.Error("expected a belief at the limit to be reported, with the token in the request")
	}
	plain := &protocol.Notify{Source: "s", Robot: "0", Subscriptions: []protocol.Matched{{ID: "all"}}}
	if n := testing.AllocsPerRun(100, func() { c.revise(plain) }); n != 0 {
		t.Errorf("a notification without states costs %v allocations", n)
	}
	c.reviseSource("one more", "s").apply(stageReceived)
	if c.reportBelief() != nil || c.State().Belief != nil {
		t.Error("expected a belief over the limit to be omitted")
	}
}

// During a move, the old broker sends a notification without a state that was no news there. If
// the new broker names that state, it counts on the client to have it.
func TestStateInADuplicateRepeatsTheHello(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, "a", "b")
		r, a := roaming(t, n, Config{Brokers: []string{"ws://a/ws", "ws://b/ws"}})
		a.send(notify("s1", 1, 0))
		r.numbers(1)
		synctest.Wait()
		moved := r.move("b")
		b := n["b"].accept()
		hello := expect[protocol.Hello](b, protocol.OpHello)
		a.send(notify("s1", 2, 0), notify("s1", 3, 0))
		r.numbers(2)
		synctest.Wait()
		b.send(welcomeFor(hello, "one"), notify("s1", 2, 0))
		must(t, moved)
		next[*Attached](r)
		synctest.Wait()
		if len(r.events) > 0 {
			t.Fatalf("a duplicate without a state caused %#v", <-r.events)
		}

		b.send(withState(notify("s1", 3, 0)))
		if lost := next[*Detached](r); !errors.Is(lost.Err, errUntold) {
			t.Error(lost.Err)
		}
		b.end()
		b = n["b"].accept()
		hello = expect[protocol.Hello](b, protocol.OpHello)
		if got := hello.Belief; got.Cursors["s1"].Seq != 3 || len(got.States) > 0 {
			t.Errorf("the second hello reports %+v, want number 3 and no state", got)
		}
	})
}

// A broker repeats what the program had yet to handle. The hello's belief covers those states.
func TestReportedStateNeedsNoHello(t *testing.T) {
	reported := leg{cursors: map[string]protocol.Cursor{"s1": {Seq: 3}}}
	var withoutBelief leg
	covered := withState(notify("s1", 3, 0))
	later := withState(notify("s1", 4, 0))
	if reported.hasUnreportedState(&covered) || withoutBelief.hasUnreportedState(&later) || !reported.hasUnreportedState(&later) {
		t.Error("expected only a state above a reported cursor to count")
	}
}

func withState(n protocol.Notify) protocol.Notify {
	n.Subscriptions = []protocol.Matched{{ID: "near", State: new(true)}}
	return n
}
