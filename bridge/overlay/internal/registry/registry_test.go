package registry

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/env"
)

// answers is the network of a registry by itself: it keeps what that says.
type answers struct {
	Network
	said []string
}

func (a *answers) Route(to api.BrokerID, m api.RegistryMessage) {
	a.said = append(a.said, fmt.Sprintf("to %s: %+v", to, m))
}

// TestRepeatedLookup: a registry that passes over a Lookup which is the one before says
// the same, and keeps the same clients, as one that reads each.
func TestRepeatedLookup(t *testing.T) {
	const keep = 3 * api.Second
	repeated := 0
	rapid.Check(t, func(t *rapid.T) {
		now := api.Instant(1e9)
		s := env.New(&api.Config{Clients: 10, Inbox: api.Limits{Keep: keep}}, nil, &now, nil, nil, nil)
		passes, reads := newRegistry(s, &answers{}), newRegistry(s, &answers{})
		edge := rapid.SampledFrom([]api.BrokerID{"a", "b"})
		lists := map[api.BrokerID][]api.ClientLookup{}
		lookUp := func(from api.BrokerID, clients []api.ClientLookup) {
			for _, r := range reads.brokers {
				r.listing = nil
			}
			m := &api.Lookup{Clients: slices.Clone(clients)}
			if r := passes.brokers[from]; r != nil && len(clients) > 0 && r.repeats(m) {
				repeated++
			}
			passes.onLookup(from, m)
			reads.onLookup(from, m)
		}
		register := func(from api.BrokerID, m *api.Register) {
			passes.onRegister(from, m)
			reads.onRegister(from, m)
		}
		for n := range uint64(200) {
			at := edge.Draw(t, "edge")
			switch rapid.SampledFrom([]string{"period", "period", "period", "answered", "attach", "robots", "time"}).Draw(t, "what") {
			case "period":
				register(at, &api.Register{Stamp: 1})
				lookUp(at, lists[at])
			case "answered":
				for i, c := range lists[at] {
					if w := reads.clients[c.Client]; w != nil {
						lists[at][i].Version = w.version
					}
				}
			case "attach":
				c := api.ClientLookup{Client: rapid.SampledFrom([]string{"c", "d"}).Draw(t, "client"), Attachment: n, Session: api.Session{Attachment: rapid.Uint64Range(1, 2).Draw(t, "session")}}
				lists[at] = append(slices.DeleteFunc(lists[at], func(old api.ClientLookup) bool { return old.Client == c.Client }), c)
				if rapid.Bool().Draw(t, "heard") {
					c.Whole, c.Wants = true, []api.Want{{ID: "s"}}
					lookUp(at, []api.ClientLookup{c})
				}
			case "robots":
				register(at, &api.Register{Stamp: 1, Whole: true, Robots: []api.Advertisement{{Robot: fmt.Sprint(at, n)}}})
			case "time":
				now += api.Instant(api.Second) * api.Instant(rapid.IntRange(1, 4).Draw(t, "seconds"))
				register(at, &api.Register{Stamp: 1})
				reads.oldest = 0
				passes.forgetDirectory()
				reads.forgetDirectory()
			}
			got, want := passes.network.(*answers), reads.network.(*answers)
			if !slices.Equal(got.said, want.said) {
				t.Fatalf("it said %q, expected %q", got.said, want.said)
			}
			got.said, want.said = nil, nil
			if got, want := base.SortedKeys(passes.clients), base.SortedKeys(reads.clients); !slices.Equal(got, want) {
				t.Fatalf("it keeps %q, expected %q", got, want)
			}
		}
	})
	if repeated == 0 {
		t.Error("no Lookup was passed over")
	}
}
