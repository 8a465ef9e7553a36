package callboard

import (
	"strconv"
	"testing"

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
