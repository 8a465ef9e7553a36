package node

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/node/internal/blindness"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/blind"
	"callboard/subscribe/protocol"
)

func routedToB1(body api.RegistryMessage) api.Message {
	return &api.RoutedMessage{From: "b2", To: "b1", Hops: 1, Body: body}
}

func TestPollIsAnsweredBeforeTheBacklog(t *testing.T) {
	b, links := beginLinked(t)
	n := b.node
	n.Neighbours().Frame("b2", 1, []api.Message{&api.LinkState{Broker: "b2", Number: 1, Neighbours: []api.BrokerID{"b1"}}})
	b.rest()
	n.stepping.Lock()
	defer n.stepping.Unlock()
	poll := []api.Message{routedToB1(&api.Watch{Asked: 7})}
	answered := false
	for range chunk {
		queue.Must(n.queue, item{ask: func() {}})
	}
	queue.Must(n.queue, item{ask: func() {
		for len(links.frames) > 0 {
			messages := (<-links.frames).Messages
			if routed, ok := messages[len(messages)-1].(*api.RoutedMessage); ok {
				roster, ok := routed.Body.(*api.Robots)
				answered = answered || ok && roster.Asked == 7
			}
		}
	}})
	if !n.Neighbours().Delays(poll) {
		t.Error("the node reports no backlog")
	}
	n.Neighbours().Frame("b2", 1, n.Neighbours().Expedite("b2", 1, poll))
	n.work(queue.Take(n.queue, nil))
	if !answered {
		t.Error("the poll waited for the backlog")
	}
}

func TestOnlyCallsForSuppliesOvertake(t *testing.T) {
	encode := func(value any) []byte {
		text, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	if !mayOvertake(&api.Call{Body: encode(blindness.NewQuestion(blind.Cursor{}))}) || !mayOvertake(&api.CallAnswer{Body: encode(blind.Changes{})}) {
		t.Error("a poll for supplies or its answer is not recognized")
	}
	if mayOvertake(&api.Call{Body: encode(map[string]any{"command": protocol.Command{}, "robots": nil})}) {
		t.Error("a command may overtake")
	}
}

func TestRosterKeepsItsPlace(t *testing.T) {
	frame := []api.Message{&api.HeadMessage{}, routedToB1(&api.Robots{Version: 5}), routedToB1(&api.Robots{Version: 5, Of: "b3"})}
	urgent, rest := splitPolls(frame)
	if diff := cmp.Diff(frame, rest) + cmp.Diff([]api.Message{routedToB1(&api.Robots{})}, urgent); diff != "" {
		t.Error(diff)
	}
}

func linkState(broker api.BrokerID, neighbours ...api.BrokerID) api.Message {
	return &api.LinkState{Broker: broker, Number: 1, Neighbours: neighbours}
}

func TestUrgentMessagesFollowWhatTheyNeed(t *testing.T) {
	states := []api.Message{linkState("b3", "b1", "b4"), linkState("b4", "b3")}
	poll := []api.Message{&api.RoutedMessage{From: "b4", To: "b1", Hops: 1, Body: &api.Watch{Asked: 7}}}
	expedite := func(h *Neighbours, session uint64, messages []api.Message) {
		if rest := h.Expedite("b3", session, messages); len(rest) > 0 {
			h.Frame("b3", session, rest)
		}
	}
	for name, c := range map[string]struct {
		linked  bool // session 1 is up before the backlog
		arrive  func(h *Neighbours)
		reaches bool // b4, in the end
	}{
		"new neighbour": {reaches: true, arrive: func(h *Neighbours) {
			h.Up("b3", 1)
			expedite(h, 1, states)
			expedite(h, 1, poll)
		}},
		"replaced session": {linked: true, reaches: true, arrive: func(h *Neighbours) {
			h.Frame("b3", 1, states[:1])
			h.Down("b3", 1)
			h.Up("b3", 2)
			expedite(h, 2, states)
			expedite(h, 2, poll)
		}},
		"session that has ended": {arrive: func(h *Neighbours) {
			h.Up("b3", 1)
			expedite(h, 1, states)
			h.Down("b3", 1)
		}},
		"nothing urgent": {linked: true, reaches: true, arrive: func(h *Neighbours) {
			h.Frame("b3", 1, states)
		}},
		"queued link states": {linked: true, reaches: true, arrive: func(h *Neighbours) {
			h.Frame("b3", 1, states)
			expedite(h, 1, poll)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			b, _ := beginLinked(t)
			n := b.node
			h := n.Neighbours()
			if c.linked {
				h.Up("b3", 1)
				b.rest()
			}
			n.stepping.Lock()
			defer n.stepping.Unlock()
			for range chunk {
				queue.Must(n.queue, item{ask: func() {}})
			}
			c.arrive(h)
			n.work(queue.Take(n.queue, nil))
			if lost := n.broker.Stats().Undeliverable; lost > 0 {
				t.Errorf("%d messages were undeliverable", lost)
			}
			if got := slices.Contains(n.broker.Reachable(), "b4"); got != c.reaches {
				t.Errorf("b4 is reachable: %v, want %v", got, c.reaches)
			}
			if left := len(n.urgent.inputs) + len(n.urgent.queuedStates) + len(n.urgent.held); left > 0 {
				t.Errorf("%d frames or sessions are still recorded", left)
			}
		})
	}
}
