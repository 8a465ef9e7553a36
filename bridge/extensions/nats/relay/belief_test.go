package relay

import (
	"encoding/json"
	"testing"

	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
	"github.com/nats-io/nats.go"
)

func TestBeliefFromHeaders(t *testing.T) {
	m := &memory{}
	m.begun("one")
	messages := func(subject, source string, seq uint64, matched ...protocol.Matched) []*nats.Msg {
		template, err := ParseTemplate(subject)
		if err != nil {
			t.Fatal(err)
		}
		r := &relay{Config: Config{Subject: template}, memory: m, conn: &nats.Conn{}}
		n := protocol.Notify{Source: source, Seq: seq, Robot: "r0", Interface: "laser", Index: 2, Time: 1.5, Subscriptions: matched}
		return r.notification(nil, &callboard.Notification{Notify: n, Incarnation: 7})
	}
	a, b, plain := protocol.Matched{ID: "a", State: new(true)}, protocol.Matched{ID: "b", State: new(true)}, protocol.Matched{ID: "plain"}
	m.learn(messages("all", "s", 1, b, plain, a)[0].Header)
	m.learn(messages("all", protocol.Corrections, 1, protocol.Matched{ID: "a", State: new(false)})[0].Header)
	want := &protocol.Belief{
		Cursors: map[string]protocol.Cursor{"s": {Incarnation: 7, Seq: 1}, protocol.Corrections: {Incarnation: 7, Seq: 1}},
		Robots:  map[string]string{"r0": "s"},
		States:  []protocol.BelievedState{{ID: "a", Robot: "r0"}, {ID: "b", Robot: "r0", State: true, Interface: "laser", Index: 2, Time: 1.5}},
	}
	for limit, want := range map[int]*protocol.Belief{1 << 20: want, 200: nil} {
		var saved memory
		if text, err := m.encode(limit); err != nil || json.Unmarshal(text, &saved) != nil {
			t.Fatalf("checkpoint %s: %v", text, err)
		}
		if diff := cmp.Diff(want, saved.State.Belief); diff != "" {
			t.Errorf("a checkpoint of up to %d bytes:\n%s", limit, diff)
		}
	}

	// Two of three parts are written. The broker resends the notification without a's state.
	other := protocol.Matched{ID: "other"}
	for _, part := range messages("{id}", "s", 2, a, plain, other)[:2] {
		m.learn(part.Header)
	}
	if again := messages("{id}", "s", 2, plain, other); !m.has(again[0].Header) || m.has(again[1].Header) {
		t.Errorf("parts are %v, expected only the last to be missing", m.Parts)
	}
	m.subscribe([]callboard.Subscription{{ID: "a"}})
	if states := m.State.Belief.States; len(states) != 1 || states[0].ID != "a" || !states[0].State {
		t.Errorf("states are %v, expected only a, which is true", states)
	}
}
