package node

import (
	"encoding/json"
	"testing"

	"callboard/bridge/internal/blind"
	"callboard/bridge/overlay"

	"github.com/google/go-cmp/cmp"
)

func routedToB1(body overlay.RegistryMessage) overlay.Message {
	return &overlay.RoutedMessage{From: "b2", To: "b1", Hops: 1, Body: body}
}

func TestPollIsAnsweredBeforeTheBacklog(t *testing.T) {
	b, links := beginLinked(t)
	n := b.node
	n.Neighbours().Frame("b2", 1, []overlay.Message{&overlay.LinkState{Broker: "b2", Number: 1, Neighbours: []overlay.BrokerID{"b1"}}})
	b.rest()
	n.stepping.Lock()
	defer n.stepping.Unlock()
	poll := []overlay.Message{routedToB1(&overlay.Watch{Asked: 7})}
	answered := false
	for range chunk {
		n.queue.must(item{ask: func() {}})
	}
	n.queue.must(item{ask: func() {
		for len(links.frames) > 0 {
			messages := (<-links.frames).Messages
			if routed, ok := messages[len(messages)-1].(*overlay.RoutedMessage); ok {
				roster, ok := routed.Body.(*overlay.Robots)
				answered = answered || ok && roster.Asked == 7
			}
		}
	}})
	if !n.Neighbours().Delays(poll) {
		t.Error("the node reports no backlog")
	}
	n.Neighbours().Frame("b2", 1, n.Neighbours().Expedite("b2", 1, poll))
	n.work(n.queue.take(nil))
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
	if !mayOvertake(&overlay.Call{Body: encode(supplyQuestion(blind.Cursor{}))}) || !mayOvertake(&overlay.CallAnswer{Body: encode(blind.Changes{})}) {
		t.Error("a poll for supplies or its answer is not recognized")
	}
	if mayOvertake(&overlay.Call{Body: encode(question{Command: &envelope{}})}) {
		t.Error("a command may overtake")
	}
}

func TestRosterKeepsItsPlace(t *testing.T) {
	frame := []overlay.Message{&overlay.HeadMessage{}, routedToB1(&overlay.Robots{Version: 5}), routedToB1(&overlay.Robots{Version: 5, Of: "b3"})}
	urgent, rest := splitPolls(frame)
	if diff := cmp.Diff(frame, rest) + cmp.Diff([]overlay.Message{routedToB1(&overlay.Robots{})}, urgent); diff != "" {
		t.Error(diff)
	}
}
