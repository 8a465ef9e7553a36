package overlay

import (
	"math"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// TestCountersCannotBeExhausted: no message and no record brings a counter so
// near its end that one cannot count on. What is refused changes nothing.
func TestCountersCannotBeExhausted(t *testing.T) {
	const now = api.Instant(1_800_000_000_000_000)
	begin := func(records ...api.Record) *Broker {
		b, err := New(api.Config{ID: "b1"})
		if err != nil {
			t.Fatal(err)
		}
		b.Step(now, &api.Restore{Records: records})
		b.Step(now, &api.Start{})
		b.Step(now, &api.Advertise{Robot: "r0"})
		b.Step(now, &api.LinkUp{Neighbour: "b2", Session: 1})
		b.Outputs()
		return b
	}
	// attachOnce says hello without an attachment, and returns the one it was given.
	attachOnce := func(b *Broker, conn api.Conn) uint64 {
		b.Outputs()
		b.Step(now+api.Instant(conn), &api.Hello{Conn: conn, Client: "c", Subscriptions: []*api.Subscription{{Subscription: protocol.Subscription{ID: "a", Condition: "true"}}}})
		for _, out := range b.Outputs() {
			if s, ok := out.(*api.Send); ok {
				if w, ok := s.Message.(*protocol.Welcome); ok {
					return w.Attachment
				}
			}
		}
		t.Fatal("no welcome")
		return 0
	}
	const most = 1<<53 - 1
	good := func(what string, b *Broker) {
		t.Helper()
		got := attachOnce(b, 100)
		if got == 0 || got > most-1_000_000 || b.source.stamp <= 0 || uint64(b.source.stamp) > most {
			t.Errorf("after %s: attachment %d, stamp %d", what, got, b.source.stamp)
		}
		for s := range b.edge.sessions {
			if e := b.edge.sessions[s].epoch; e.Revision > most || e.Attachment > most {
				t.Errorf("after %s: epoch %v", what, e)
			}
		}
	}
	for _, n := range []uint64{1<<52 + uint64(now), 1<<52 + uint64(now) + 1_000_000, most, 1 << 60, math.MaxInt64, math.MaxUint64} {
		taken := n <= 1<<52+uint64(now)
		b := begin()
		b.Step(now, &api.Hello{Conn: 1, Client: "c", Attachment: &n})
		if (b.edge.conns[1] != nil) != taken {
			t.Errorf("attachment %d: taken %v, expected %v", n, !taken, taken)
		}
		good("an attachment", b)

		session := api.Session{Attachment: n, Edge: "b9", Revision: n}
		b = begin()
		b.Step(now, &api.Hello{Conn: 1, Client: "c", Session: session.String(), Num: map[string]uint64{}})
		b.Step(now, &api.Hello{Conn: 2, Client: "d", Session: "1.1.b9", Num: map[string]uint64{"b1.7": n}})
		b.Step(now, &api.Hello{Conn: 3, Client: "e", Session: "1.1.b9", Num: map[string]uint64{api.SourceWord("b1", api.Stamp(n&math.MaxInt64)): 1}})
		b.Step(now, &api.Hello{Conn: 4, Client: "f", Session: "1.1.b9", Num: map[string]uint64{"b2.7": n}})
		good("a session, nums and stamps", b)

		b = begin()
		attachOnce(b, 50)
		key := api.Key{Client: "c", Session: b.edge.sessions["c"].birth, Source: "b1", Stamp: api.Stamp(n & math.MaxInt64)}
		mine := b.edge.sessions["c"].local.key
		huge := api.Epoch{Attachment: n, Edge: "b2", Revision: n}
		body := func(m api.RegistryMessage) api.Message {
			return &api.RoutedMessage{From: "b2", To: "b1", Hops: 9, Body: m}
		}
		for _, m := range []api.Message{
			&api.SubscribeMessage{Key: key, Epoch: huge, Num: n, Known: n, Path: []api.BrokerID{"b1"}, Set: &api.SetChange{Whole: true}, Missing: &api.Missing{From: n, To: n}},
			&api.SubscribeMessage{Key: mine, Epoch: huge, Num: n, Known: n, Path: []api.BrokerID{"b1"}, Set: &api.SetChange{Whole: true}},
			&api.RefreshMessage{Key: mine, Epoch: huge, Num: n, Known: n}, &api.FetchMessage{Key: mine, Epoch: huge, Num: n},
			&api.HeadMessage{Key: mine, Last: n}, &api.GoneMessage{Key: mine, Stamp: api.Stamp(n & math.MaxInt64)}, &api.UnsubscribeMessage{Key: key},
			&api.NotifyMessage{Reading: &api.Reading{Robot: "r"}, Hits: []api.KeyHit{{Key: mine, Seq: n, Attachment: n, Revision: n}}},
			&api.ReplayMessage{Key: mine, Items: []api.Item{{Kind: api.ItemGap, From: n, To: n}, {Kind: api.ItemPassed, From: 1, To: n}}},
			&api.EventMessage{Key: mine}, &api.EventMessage{Key: mine, Set: huge}, &api.LinkState{Broker: "b1", Number: n}, &api.BrokenMessage{Key: mine, Link: &api.LinkState{Broker: "b1", Number: n}},
			body(&api.Register{Stamp: api.Stamp(n & math.MaxInt64), Version: n, Refusals: n}), body(&api.RegisterAgain{Version: n}), body(&api.Refusals{Version: n}),
			body(&api.Lookup{Clients: []api.ClientLookup{{Client: "c", Session: session, Attachment: n, Version: n}}}),
			body(&api.Sources{Clients: []api.ClientSources{{Client: "c", Session: b.edge.sessions["c"].birth, Version: n, Newest: huge, Sources: []api.SourceBroker{{Broker: "b2", Stamp: api.Stamp(n & math.MaxInt64)}}}}}),
			body(&api.Watch{Version: n}), body(&api.Robots{From: n, Version: n, Robots: []api.Availability{{Robot: "r", Changed: n, Gone: n, Dropped: n}}}),
			body(&api.Told{Client: "c", Session: session, Attachment: n, Named: []api.SourceBroker{{Broker: "b2", Stamp: api.Stamp(n & math.MaxInt64)}}}),
		} {
			b.Step(now, &api.FrameReceived{Neighbour: "b2", Session: 1, Messages: []api.Message{m}})
		}
		good("messages of a neighbour", b)
		if own := b.LinkStates()[0]; own.Broker != "b1" || own.Number > most {
			t.Errorf("after a link state of %d the broker's own is %+v", n, own)
		}

		b = begin(&api.StampRecord{Stamp: api.Stamp(n & math.MaxInt64)},
			&api.SessionRecord{Client: "c", Session: session, Epoch: huge},
			&api.SessionRecord{Client: "d", Session: api.Session{Attachment: 1, Edge: "b1"}, Epoch: api.Epoch{Attachment: 1, Edge: "b1", Revision: 1}},
			&api.SubscriptionRecord{Client: "d", Born: n, Subscription: &api.Subscription{Subscription: protocol.Subscription{ID: "a", Condition: "true"}}},
			&api.EntryRecord{Handle: 1, Key: key, Epoch: huge, Set: n, Next: n, Num: n, Own: true}, &api.AckedRecord{Handle: 1, Num: n})
		good("records", b)
	}
}
