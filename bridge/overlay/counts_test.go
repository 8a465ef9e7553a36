package overlay

import (
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// A subscribed that waits for the registry says how many robots matched when its
// set came into force, though the sets of other subscriptions did so meanwhile.
func TestCountsStay(t *testing.T) {
	b := newBroker(t, api.Config{ID: "b1", Registry: "b2"})
	now := 10 * api.Instant(api.Second)
	step := func(in api.Input) { now++; b.Step(now, in) }
	from := func(m api.Message) {
		step(&api.FrameReceived{Neighbour: "b2", Session: 1, Messages: []api.Message{m}})
	}
	registry := func(m *api.Sources) { from(&api.RoutedMessage{From: "b2", To: "b1", Hops: 1, Body: m}) }
	step(&api.Start{})
	step(&api.Advertise{Robot: "r1"})
	step(&api.LinkUp{Neighbour: "b2", Session: 1})
	from(&api.LinkState{Broker: "b2", Number: 1, Neighbours: []api.BrokerID{"b1"}})
	registry(&api.Sources{})
	step(&api.Hello{Conn: 1, Client: "c"})
	b.Outputs()
	for _, id := range []string{"x", "y"} {
		step(&api.Subscribe{Conn: 1, Subscription: &api.Subscription{Subscription: protocol.Subscription{ID: id, Condition: "laser.min < 1"}}})
		for _, o := range b.Outputs() {
			if in, ok := o.(*api.Install); ok {
				step(&api.Installed{Handle: in.Handle, Set: in.Set, Robots: map[string]int{id: 1}})
			}
		}
	}
	s := b.edge.order[0]
	registry(&api.Sources{Clients: []api.ClientSources{{Client: s.client, Session: s.birth, Hash: s.hash, Version: 1}}})
	robots := map[string]int{}
	for _, o := range b.Outputs() {
		if send, ok := o.(*api.Send); ok {
			if m, ok := send.Message.(*protocol.Subscribed); ok {
				robots[m.ID] = m.Robots
			}
		}
	}
	if len(robots) != 2 || robots["x"] != 1 || robots["y"] != 1 {
		t.Errorf("subscribed tells of robots %v, expected 1 for x and y each", robots)
	}
}
