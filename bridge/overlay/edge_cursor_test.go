package overlay

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// TestRevivedKey: a source has a key with one notification acknowledged and one retained.
// A hello that shows that the key has ended gets a gap and a new sequence. Any other gets the backlog.
func TestRevivedKey(t *testing.T) {
	const old, lost, next = "b1.1000000", "b1.2000000", "b1.3000000"
	for _, c := range []struct {
		name   string
		num    map[string]uint64
		belief *protocol.Belief
		want   []string
		issued bool // the store has reached the stamp of lost
	}{
		{"listed", map[string]uint64{old: 1}, &protocol.Belief{}, []string{old + " #2", old + " #3"}, false},
		{"omitted", nil, &protocol.Belief{}, []string{old + " lacks 1 to 1: acknowledged", old + " #2", old + " #3"}, false},
		{"omitted without a belief", nil, nil, []string{old + " #2", old + " #3"}, false},
		{"lost stamp", map[string]uint64{lost: 0}, nil, []string{lost + " ends, next " + next, next + " #1"}, false},
		{"used successor", map[string]uint64{lost: 1}, nil, []string{lost + " ends, next b1.3000001", "b1.3000001 #1"}, true},
	} {
		for _, roamed := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, roamed %t", c.name, roamed), func(t *testing.T) {
				b, now := newBroker(t, api.Config{ID: "b1"}), api.Instant(api.Second)
				var session string
				var got []string
				var step func(api.Input)
				step = func(in api.Input) {
					b.Step(now, in)
					var answers []api.Input
					for _, out := range b.Outputs() {
						switch o := out.(type) {
						case *api.Install:
							answers = append(answers, &api.Installed{Handle: o.Handle, Set: o.Set})
						case *api.Notify:
							got = append(got, fmt.Sprintf("%s #%d", o.Source, o.Seq))
						case *api.Send:
							switch m := o.Message.(type) {
							case *protocol.Welcome:
								session = m.Session
							case *protocol.Gap:
								if m.To != nil {
									got = append(got, fmt.Sprintf("%s lacks %d to %d: %s", m.Source, m.From, *m.To, m.Why))
								} else {
									got = append(got, m.Source+" ends, next "+m.Next)
								}
							}
						}
					}
					for _, answer := range answers {
						step(answer)
					}
				}
				publish := func() {
					for _, e := range b.source.entries {
						step(&api.Matched{Reading: &api.Reading{Robot: "r", JSON: []byte("{}")}, Hits: []api.Hit{{Handle: e.handle, Set: e.set, Names: []protocol.Matched{{ID: "a"}}}}})
					}
				}
				subs := []*api.Subscription{{Subscription: protocol.Subscription{ID: "a", Condition: "true"}}}
				step(&api.Start{})
				step(&api.Advertise{Robot: "r"})
				step(&api.RobotState{Robot: "r", State: protocol.RobotUp, Since: now})
				step(&api.Hello{Conn: 1, Client: "c", Attachment: new(uint64(1)), Subscriptions: subs})
				publish()
				publish()
				step(&api.Ack{Conn: 1, Source: old, Num: 1})
				step(&api.Disconnected{Conn: 1})
				if roamed {
					in := b.edge.sessions["c"].local
					m := &api.SubscribeMessage{Key: in.key, Epoch: api.Epoch{Attachment: 2, Edge: "b2"}, Num: 1, Hash: in.session.hash}
					step(&api.LinkUp{Neighbour: "b2", Session: 1})
					step(&api.FrameReceived{Neighbour: "b2", Session: 1, Messages: []api.Message{m}})
					if b.source.retained(m.Key) == nil {
						t.Fatal("the key has not moved to b2")
					}
				}
				if c.issued {
					b.source.outlive(api.Key{Stamp: 2*api.Stamp(api.Second) - 1})
				}
				now, got = 3*api.Instant(api.Second), nil
				step(&api.Hello{Conn: 2, Client: "c", Attachment: new(uint64(3)), Session: session, Num: c.num, Belief: c.belief, Subscriptions: subs})
				publish()
				if diff := cmp.Diff(c.want, got); diff != "" {
					t.Error(diff)
				}
			})
		}
	}
}
