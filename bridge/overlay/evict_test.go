package overlay

import (
	"fmt"
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// crowdedInbox is the sequence of a client that is absent.
type crowdedInbox struct {
	*sequence
	b *Broker
}

// newCrowdedInboxes returns those of some clients, the longest absent first. Their subscriptions are
// "scans", "poses" and "rare" with the trigger every, "newest" with keep latest, and "alarm" with rising.
func newCrowdedInboxes(tb testing.TB, clients int, cfg api.Config) (all []crowdedInbox) {
	b, _ := busy(tb, clients, "", cfg)
	for i, s := range b.edge.order {
		conn := api.Conn(i + 1)
		for _, sub := range []protocol.Subscription{
			{ID: "scans"}, {ID: "poses"}, {ID: "rare"}, {ID: "newest", Keep: protocol.KeepLatest}, {ID: "alarm", Trigger: protocol.TriggerRising},
		} {
			sub.Condition = "true"
			b.Step(b.now, &api.Subscribe{Conn: conn, Subscription: &api.Subscription{Subscription: sub}})
		}
		in := crowdedInbox{s.local.sequence, b}
		b.Step(b.now, &api.Installed{Handle: in.handle, Set: b.source.revision(in.sequence)})
		b.Step(b.now+1, &api.Disconnected{Conn: conn})
		all = append(all, in)
	}
	return all
}

// match gives the inbox a reading of some bytes.
func (in crowdedInbox) match(bytes int, ids ...string) {
	hit := api.Hit{Handle: in.handle, Set: in.b.source.revision(in.sequence)}
	for _, id := range ids {
		hit.Names = append(hit.Names, protocol.Matched{ID: id})
	}
	in.b.Step(in.b.now, &api.Matched{Reading: &api.Reading{Robot: "r0", Interface: "laser", JSON: make([]byte, bytes)}, Hits: []api.Hit{hit}})
	in.b.Records()
	in.b.Outputs()
}

// count returns how many notifications of a subscription a replay has.
func (in crowdedInbox) count(id string) (count int) {
	for _, it := range in.b.itemsOf(in.sequence, 1, in.buf.Last) {
		if slices.ContainsFunc(it.Names, func(n protocol.Matched) bool { return n.ID == id }) {
			count++
		}
	}
	return count
}

func TestEvictionKeepsRareMatches(t *testing.T) {
	limits := map[string]api.Config{
		"count":  {Inbox: api.Limits{Count: 200}},
		"bytes":  {Inbox: api.Limits{Bytes: 200_000}},
		"memory": {Memory: 300_000},
	}
	for limit, cfg := range limits {
		for _, names := range [][]string{{"alarm"}, {"scans", "alarm"}, {"rare"}, {"scans", "rare"}, {"scans", "newest", "rare"}} {
			t.Run(fmt.Sprint(limit, names), func(t *testing.T) {
				in := newCrowdedInboxes(t, 1, cfg)[0]
				const rounds = 30
				for range rounds {
					in.match(1000, names...)
					for range 50 {
						in.match(1000, "scans", "newest")
						in.match(100, "poses")
					}
					check(t, in.b)
				}
				if kept := in.count(names[len(names)-1]); kept != rounds || in.b.stats.Evicted[api.WhyOverflow] == 0 {
					t.Errorf("%d of %d are kept, and %d others are lost", kept, rounds, in.b.stats.Evicted[api.WhyOverflow])
				}
				if lost := in.unreported().Sum(); lost != in.b.stats.Evicted[api.WhyOverflow] {
					t.Errorf("the client's status shows %d of %d losses", lost, in.b.stats.Evicted[api.WhyOverflow])
				}
				for seq := uint64(1); seq <= in.buf.Last; seq++ {
					if items := in.b.itemsOf(in.sequence, seq, seq); len(items) != 1 || items[0].Kind == api.ItemPassed {
						t.Fatalf("a replay of number %d is %+v; expected a notification or a gap", seq, items)
					}
				}
			})
		}
	}
}

func TestEvictionOfUnnumberedMatches(t *testing.T) {
	in := newCrowdedInboxes(t, 1, api.Config{Inbox: api.Limits{Count: 10}})[0]
	e := in.b.source.entries[in.handle]
	e.installed--
	for range 5 {
		in.match(10, "alarm")
		for range 20 {
			in.match(10, "scans")
		}
	}
	in.b.Step(in.b.now, &api.Installed{Handle: in.handle, Set: e.set})
	if in.count("alarm") != 5 || in.buf.Last != 105 || in.unreported().Sum() != 95 {
		t.Errorf("%d alarms and %d losses in %d numbers; expected 5 and 95 in 105", in.count("alarm"), in.unreported().Sum(), in.buf.Last)
	}
}

func TestEvictionJoinsGaps(t *testing.T) {
	in := newCrowdedInboxes(t, 1, api.Config{Inbox: api.Limits{Count: 10}})[0]
	for range 200 {
		in.match(10, "newest")
		for range 20 {
			in.match(10, "scans")
		}
	}
	if live := len(in.buf.Items) - in.buf.Head - in.buf.Dead; live > 2*in.buf.Count+1 {
		t.Errorf("%d gaps beside %d notifications", live-in.buf.Count, in.buf.Count)
	}
}

func TestEvictionForMemorySparesOtherClientsAlarms(t *testing.T) {
	for _, tt := range []struct {
		id            string
		others, scans int
	}{
		{"rare", 1, 5000},  // one backlog
		{"alarm", 40, 100}, // none
	} {
		all := newCrowdedInboxes(t, 1+tt.others, api.Config{Memory: 4 << 20})
		for range 20 {
			all[0].match(1000, tt.id)
		}
		for _, other := range all[1:] {
			for range tt.scans {
				other.match(1000, "scans")
			}
		}
		if kept := all[0].count(tt.id); kept != 20 || all[1].count("scans") == tt.scans {
			t.Errorf("%d of 20 matches of %s are kept, and %d scans", kept, tt.id, all[1].count("scans"))
		}
	}
}

// BenchmarkEviction adds a scan to a full inbox, half of which is alarms. The time must not grow with the inbox.
func BenchmarkEviction(bench *testing.B) {
	for _, count := range []int{1000, 100_000} {
		bench.Run(fmt.Sprint(count), func(bench *testing.B) {
			in := newCrowdedInboxes(bench, 1, api.Config{Inbox: api.Limits{Count: count, Bytes: 1 << 30}})[0]
			for range count / 2 {
				in.match(10, "alarm")
				in.match(10, "scans")
			}
			for bench.Loop() {
				in.match(10, "scans")
			}
		})
	}
}

// Under memory pressure each inbox is visited, so one whose outcome is obvious must not be indexed.
func TestEvictionSkipsTheIndex(t *testing.T) {
	const matches = 1000
	crowded := newCrowdedInboxes(t, 2, api.Config{})
	b, _ := busy(t, 2, "", api.Config{})
	var single []crowdedInbox
	for i, s := range b.edge.order {
		b.Step(b.now, &api.Disconnected{Conn: api.Conn(i + 1)})
		single = append(single, crowdedInbox{s.local.sequence, b})
	}
	for _, tt := range []struct {
		name, id string
		inboxes  []crowdedInbox
		floor    int
		want     int
	}{
		{"below the floor", "scans", crowded, 1 << 30, matches},
		{"one subscription", "a", single, 0, matches - 1},
	} {
		for _, in := range tt.inboxes {
			for range matches {
				in.match(10, tt.id)
			}
		}
		next := 0
		allocations := testing.AllocsPerRun(1, func() { // the first call is not measured
			in := tt.inboxes[next]
			next++
			in.b.evictEvery(in.sequence, tt.floor)
		})
		if kept := tt.inboxes[1].count(tt.id); allocations > 10 || kept != tt.want {
			t.Errorf("%s: %v allocations, and %d matches are kept; expected up to 10, and %d", tt.name, allocations, kept, tt.want)
		}
	}
}
