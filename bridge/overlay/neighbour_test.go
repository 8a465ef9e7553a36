package overlay

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// TestStrangeMessages: whatever a neighbour says, the broker goes on.
func TestStrangeMessages(t *testing.T) {
	for _, mode := range []api.Mode{api.ModeOne, api.ModeEvery} {
		t.Run(string(mode), func(t *testing.T) { testStrangeMessages(t, mode) })
	}
}

func testStrangeMessages(t *testing.T, mode api.Mode) {
	b, err := New(api.Config{ID: "b1", Mode: mode})
	if err != nil {
		t.Fatal(err)
	}
	b.Step(1e6, &api.Start{})
	b.Step(1e6, &api.LinkUp{Neighbour: "b2", Session: 1})
	attachment := uint64(1)
	b.Step(1e6, &api.Hello{Conn: 1, Client: "c", Attachment: &attachment, Subscriptions: []*api.Subscription{{Subscription: protocol.Subscription{ID: "a"}}}})
	b.Step(1e6, &api.Advertise{Robot: "r"})
	keys := []api.Key{{}, {Client: "c", Source: "b1"}, {Client: "c", Source: "b2", Stamp: 5}}
	for _, r := range b.Routes() {
		keys = append(keys, r.Key)
	}
	reading := func() *api.Reading { return &api.Reading{Robot: "r", JSON: []byte("{}")} }
	for round := range 3 {
		for _, k := range keys {
			for _, attachment := range []uint64{0, 1, 2} {
				e := api.Epoch{Attachment: attachment, Edge: "b2", Revision: uint64(round)}
				b.Step(1e6, &api.FrameReceived{Neighbour: "b2", Session: 1, Messages: []api.Message{
					nil,
					&api.SubscribeMessage{Key: k, Epoch: e, Set: &api.SetChange{Whole: true, Put: []api.Member{{}}}},
					&api.SubscribeMessage{Key: k, Epoch: e, Path: []api.BrokerID{"b1", "b3"}, Set: &api.SetChange{Drop: []string{"x"}}, Missing: &api.Missing{From: 9, To: 3}},
					&api.SubscribeMessage{Key: k, Epoch: e, Path: []api.BrokerID{"b1"}, Set: &api.SetChange{Whole: true}},
					&api.RefreshMessage{Key: k, Epoch: e, Num: 1 << 60},
					&api.HeadMessage{Key: k, Last: 1 << 60},
					&api.NotifyMessage{}, &api.NotifyMessage{Reading: reading(), Hits: []api.KeyHit{{Key: k, Seq: 1 << 60}, {Key: k, Seq: 1}}},
					&api.ReplayMessage{Key: k, Last: true, Items: []api.Item{{}, {Kind: api.ItemNotification, From: 1, To: 1}, {Kind: api.ItemGap, From: 5, To: 2}, {Kind: api.ItemPassed, From: 1, To: 1 << 60}}},
					&api.FetchMessage{Key: k, Epoch: e},
					&api.EventMessage{Key: k}, &api.EventMessage{Key: k, Error: &protocol.Error{}, Counts: []api.RobotCount{{ID: "a"}}},
					&api.BrokenMessage{Key: k}, &api.BrokenMessage{Key: k, Link: &api.LinkState{}},
					&api.LinkState{}, &api.LinkState{Broker: "b1", Number: 1 << 40}, &api.LinkState{Broker: "b2", Number: 1, Neighbours: []api.BrokerID{"b1", "b1"}},
					&api.LinkState{Broker: "b2", Number: 2, Neighbours: []api.BrokerID{"b1"}, Costs: []api.Cost{0}}, &api.LinkState{Broker: "b2", Number: 3, Neighbours: []api.BrokerID{"b1"}, Costs: []api.Cost{1 << 63}},
					&api.LinkState{Broker: "b2", Number: 4, Neighbours: []api.BrokerID{"b1", "b3"}, Costs: []api.Cost{4}},
					&api.RoutedMessage{}, &api.RoutedMessage{To: "b1"}, &api.RoutedMessage{To: "b1", From: "b2", Body: &api.Lookup{Clients: []api.ClientLookup{{Client: "c", Whole: true, Wants: []api.Want{{Robots: []string{"["}}}}}}},
					&api.RoutedMessage{To: "b1", From: "b2", Body: &api.Register{Whole: true, Robots: []api.Advertisement{{}}}},
					&api.RoutedMessage{To: "b1", From: "b2", Body: &api.Watch{Version: 1 << 63}}, &api.RoutedMessage{To: "b1", From: "b9", Body: &api.Watch{}},
					&api.RoutedMessage{To: "b1", From: k.Source, Body: &api.Robots{Version: 1, Whole: true, Robots: []api.Availability{{Robot: "r"}, {Robot: "r", Up: true}}}},
					&api.RoutedMessage{To: "b1", From: k.Source, Body: &api.Robots{From: 7, Version: 3, Robots: []api.Availability{{}}}},
					&api.RoutedMessage{To: "b1", From: "b2", Body: &api.Told{Client: k.Client, Session: k.Session, Named: []api.SourceBroker{{}}}},
					&api.RoutedMessage{To: "b1", From: "b2", Body: &api.Recall{Key: k}}, &api.RoutedMessage{To: "b1", From: k.Source, Body: &api.Recalled{Asked: api.Recall{Key: k}, States: []api.HeldState{{}}, More: true}},
					&api.RoutedMessage{To: "b1", From: "b1", Body: &api.Sources{Clients: []api.ClientSources{{Client: "c", Sources: []api.SourceBroker{{}, {Broker: "b1"}, {Broker: "b2", Stamp: 5}}}}}},
					&api.RoutedMessage{To: "b1", From: "b9", Body: &api.Salvaged{Key: k}}, &api.RoutedMessage{To: "b1", From: "b9", Body: &api.Salvaged{Key: k, Item: api.Item{Kind: api.ItemNotification, From: 1, To: 1}}},
					&api.RoutedMessage{To: "b1", From: "b9", Body: &api.Call{Registry: true, Robot: "r"}},
					&api.RoutedMessage{To: "b1", From: "b9", Body: &api.CallAnswer{Number: 7, Code: protocol.NotFound}},
					&api.GoneMessage{Key: k, Stamp: api.Stamp(round)},
					&api.BulletinMessage{}, &api.BulletinMessage{Broker: "b1", Version: 1 << 40}, &api.BulletinMessage{Broker: "b9", From: 7, Version: 3},
					&api.BulletinMessage{
						Broker: k.Source, Version: uint64(round+1) + attachment, Age: -1 << 62, Robots: []api.Advertisement{{}, {Robot: "r"}, {Robot: "r", Claimed: -1}}, Withdrawn: []string{"x", "r"},
						States: []api.Availability{{Robot: "r"}, {Robot: "r", Up: true}}, Forgotten: []string{"r"}, Clients: []api.ClientPlace{{}, {Client: "c", Attachment: attachment}, {Client: "a\x00c"}}, Left: []string{"c", "d"},
					},
					&api.KnownMessage{}, &api.KnownMessage{All: true, Brokers: []api.KnownBulletin{{}, {Broker: "b1", Version: 1 << 41}, {Broker: "b2", Version: 1}, {Broker: "b2"}}},
				}})
				b.Outputs()
				check(t, b)
				for h := range b.source.entries {
					b.Step(1e6, &api.Installed{Handle: h, Set: 1 << 62})
					b.Step(1e6, &api.Matched{Reading: reading(), Hits: []api.Hit{{Handle: h, Set: 1, Names: []protocol.Matched{{ID: "a"}}}}})
				}
				check(t, b)
				if round > 0 {
					b.Step(1e6, &api.FrameReceived{Neighbour: "b2", Session: 1, Messages: []api.Message{&api.UnsubscribeMessage{Key: k}}})
				}
				check(t, b)
			}
		}
		b.Step(api.Instant(round+2)*1e6, &api.Tick{})
		check(t, b)
	}
}

// TestFetchInACircle: routes of an old attachment can lead in a circle where late
// subscribes have made them. A fetch comes by twice then, and its answers
// come back the other way (R3).
func TestFetchInACircle(t *testing.T) {
	b, err := New(api.Config{ID: "b"})
	if err != nil {
		t.Fatal(err)
	}
	step := func(from api.BrokerID, m api.Message) (said []string) {
		b.Outputs()
		b.Step(1e6, &api.FrameReceived{Neighbour: from, Session: 1, Messages: []api.Message{m}})
		for _, out := range b.Outputs() {
			f, ok := out.(*api.Frame)
			if !ok {
				continue
			}
			for _, m := range f.Messages {
				switch m := m.(type) {
				case *api.FetchMessage:
					said = append(said, "fetch to "+string(f.To[0].Neighbour))
				case *api.ReplayMessage:
					said = append(said, fmt.Sprintf("replay to %s, last %t", f.To[0].Neighbour, m.Last))
				}
			}
		}
		return said
	}
	b.Step(1e6, &api.Start{})
	b.Step(1e6, &api.LinkUp{Neighbour: "down", Session: 1})
	b.Step(1e6, &api.LinkUp{Neighbour: "up", Session: 1})
	k := api.Key{Client: "c", Source: "source", Stamp: 1}
	subscribe := func(revision uint64) *api.SubscribeMessage {
		return &api.SubscribeMessage{Key: k, Epoch: api.Epoch{Attachment: 1, Edge: "e", Revision: revision}, Path: []api.BrokerID{"b", "up", "source"}}
	}
	fetch := &api.FetchMessage{Key: k, Epoch: api.Epoch{Attachment: 2, Edge: "f"}, ID: api.FetchID{Broker: "up", Number: 1}}
	last := &api.ReplayMessage{Key: k, ID: fetch.ID, Last: true}
	for i, s := range []struct {
		from api.BrokerID
		m    api.Message
		says []string
	}{
		{"down", subscribe(1), nil},
		{"up", fetch, []string{"fetch to down"}},
		{"down", subscribe(2), nil}, // late
		{"down", fetch, []string{"fetch to down"}},
		{"down", last, []string{"replay to down, last true"}},
		{"down", last, []string{"replay to up, last true"}},
	} {
		if diff := cmp.Diff(s.says, step(s.from, s.m)); diff != "" {
			t.Errorf("step %d: %s", i, diff)
		}
	}
	if fetches, _, _ := b.Left(); fetches != 0 {
		t.Errorf("%d fetches are left", fetches)
	}
}

// TestTheSameToSeveralIsOneFrame: a link state goes to all neighbours in one frame;
// who is told more gets one of its own.
func TestTheSameToSeveralIsOneFrame(t *testing.T) {
	b, err := New(api.Config{ID: "b"})
	if err != nil {
		t.Fatal(err)
	}
	b.Step(1e6, &api.Start{})
	for _, id := range []api.BrokerID{"n1", "n2", "n3"} {
		b.Outputs()
		b.Step(2e6, &api.LinkUp{Neighbour: id, Session: 7})
	}
	to := func() (all [][]api.BrokerID) {
		for _, out := range b.Outputs() {
			if f, ok := out.(*api.Frame); ok {
				var ids []api.BrokerID
				for _, l := range f.To {
					if ids = append(ids, l.Neighbour); l.Session != 7 {
						t.Errorf("over session %d of %s; expected 7", l.Session, l.Neighbour)
					}
				}
				all = append(all, ids)
			}
		}
		return all
	}
	b.Outputs()
	b.Step(3e6, &api.FrameReceived{Neighbour: "n2", Session: 7, Messages: []api.Message{&api.LinkState{Broker: "x", Number: 1, Neighbours: []api.BrokerID{"n2"}}}})
	if diff := cmp.Diff([][]api.BrokerID{{"n1", "n3"}}, to()); diff != "" {
		t.Errorf("a state that n2 told: %s", diff)
	}
	b.Step(4e6, &api.LinkUp{Neighbour: "n4", Session: 7})
	if diff := cmp.Diff([][]api.BrokerID{{"n1", "n2", "n3"}, {"n4"}}, to()); diff != "" {
		t.Errorf("n4 comes, and is told all states: %s", diff)
	}
}

// TestForeign: an edge behind a neighbour that was linked with another broker of
// this id asks for a key. The key ends, though no number is too high; the one that
// follows goes on.
func TestForeign(t *testing.T) {
	for _, foreign := range []bool{false, true} {
		source, err := New(api.Config{ID: "b1"})
		if err != nil {
			t.Fatal(err)
		}
		edge, err := New(api.Config{ID: "b2", Registry: "b1"})
		if err != nil {
			t.Fatal(err)
		}
		brokers := map[api.BrokerID]*Broker{"b1": source, "b2": edge}
		now, session := api.Instant(1e6), uint64(1)
		var told []string // the client
		var ways []func() // frames under way
		var step func(id api.BrokerID, in api.Input)
		step = func(id api.BrokerID, in api.Input) {
			b := brokers[id]
			b.Step(now, in)
			outs := append([]api.Output(nil), b.Outputs()...)
			for _, out := range outs {
				switch o := out.(type) {
				case *api.Frame:
					ways = append(ways, func() {
						step(o.To[0].Neighbour, &api.FrameReceived{Neighbour: id, Session: o.To[0].Session, Messages: o.Messages})
					})
				case *api.Install:
					step(id, &api.Installed{Handle: o.Handle, Set: o.Set})
				case *api.Send:
					if gap, is := o.Message.(*protocol.Gap); is {
						told = append(told, "gap, next "+gap.Next)
					}
				case *api.Notify:
					told = append(told, fmt.Sprintf("#%d of %s", o.Seq, o.Source))
				}
			}
		}
		publish := func() {
			for _, e := range source.source.entries {
				step("b1", &api.Matched{Reading: &api.Reading{Robot: "r", JSON: []byte("{}")}, Hits: []api.Hit{{Handle: e.handle, Set: e.set, Names: []protocol.Matched{{ID: "a"}}}}})
			}
		}
		tick := func(times int) {
			for range times {
				now += api.Instant(api.Second)
				step("b1", &api.Tick{})
				step("b2", &api.Tick{})
				for len(ways) > 0 {
					next := ways[0]
					ways = ways[1:]
					next()
				}
			}
		}
		link := func(foreign bool) {
			step("b1", &api.LinkUp{Neighbour: "b2", Session: session, Foreign: foreign})
			step("b2", &api.LinkUp{Neighbour: "b1", Session: session})
			tick(6)
		}
		step("b1", &api.Start{})
		step("b2", &api.Start{})
		step("b1", &api.Advertise{Robot: "r"})
		link(false)
		step("b2", &api.Hello{Conn: 1, Client: "c", Subscriptions: []*api.Subscription{{Subscription: protocol.Subscription{ID: "a", Condition: "true"}}}})
		tick(6)
		publish()
		tick(1)
		step("b1", &api.LinkDown{Neighbour: "b2", Session: session})
		step("b2", &api.LinkDown{Neighbour: "b1", Session: session})
		session++
		now += 10 * api.Instant(api.Second) // routes have run out
		step("b1", &api.Tick{})
		step("b2", &api.Tick{})
		link(foreign)
		publish()
		tick(1)
		session++
		link(false)
		publish()
		tick(1)
		gaps := 0
		for _, what := range told {
			if what[0] == 'g' {
				gaps++
			}
		}
		if want := map[bool]int{true: 1}[foreign]; gaps != want || len(told) != 3+want {
			t.Errorf("foreign %t: the client was told %q", foreign, told)
		}
	}
}
