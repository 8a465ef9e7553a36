package store

import (
	"path/filepath"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/store/storetest"
	"callboard/subscribe/protocol"
)

// TestStates: what a subscription's state is after a restart does not follow from
// the notifications that are left. A broker that starts gives one more, which says
// false, exactly if the state was true.
func TestStates(t *testing.T) {
	given := func(seq uint64, state bool) api.Record {
		return &api.GivenRecord{
			Reading: &api.Reading{Robot: "r0", Interface: "laser", JSON: []byte("{}")},
			Hits:    []api.GivenHit{{Handle: 1, Seq: seq, Revision: 1, Names: []protocol.Matched{{ID: "a", State: &state}}}},
		}
	}
	for _, test := range []struct {
		name    string
		records []api.Record
		last    uint64 // number given once the broker has started
	}{
		{"true", []api.Record{given(1, true)}, 2},
		{"true and acknowledged", []api.Record{given(1, true), &api.AckedRecord{Handle: 1, Num: 1}}, 2},
		{"false since", []api.Record{given(1, true), given(2, false)}, 2},
		{"false since, which is acknowledged", []api.Record{given(1, true), given(2, false), &api.AckedRecord{Handle: 1, Num: 2}}, 2},
		{"false since, which is a gap", []api.Record{given(1, true), given(2, false), &api.GapRecord{Handle: 1, From: 2, To: 2, New: 2, Why: api.WhyOverflow}}, 2},
		{"false since, which is passed over", []api.Record{given(1, true), given(2, false), &api.PassedRecord{Handle: 1, From: 2, To: 2}}, 2},
		{"ended since", []api.Record{given(1, true), &api.StatesEnded{Handle: 1, ID: "a"}}, 1},
		{"another ended since", []api.Record{given(1, true), &api.StatesEnded{Handle: 1, ID: "b"}}, 2},
		{"ended and true again, which is a gap", []api.Record{given(1, true), &api.StatesEnded{Handle: 1, ID: "a"}, given(2, true), &api.GapRecord{Handle: 1, From: 2, To: 2, New: 2, Why: api.WhyOverflow}}, 3},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, filepath.Join(dir, "0"))
			defer s.Close()
			records := append(prelude(), test.records...)
			s.Append(records)
			check := func(what string, records []api.Record) {
				t.Helper()
				r := storetest.Begin(t, now, records, false, func([]api.Record) {})
				if last := r.Broker.Clients()[0].Sources[0].Last; last != test.last {
					t.Errorf("%s: the last number is %d, expected %d", what, last, test.last)
				}
			}
			check("all records", records)
			for n, what := range []string{"the tail", "the database"} {
				to := filepath.Join(dir, what)
				copyDir(t, s.cfg.Dir, to)
				c := open(t, to)
				check(what, c.Restored().Records)
				c.Close()
				if n == 0 {
					if err := s.commit(); err != nil {
						t.Fatal(err)
					}
				}
			}
		})
	}
}

// prelude makes a session with one key, number 1.
func prelude() []api.Record {
	key := api.Key{Client: "x", Session: api.Session{Attachment: 1, Edge: "b1", Revision: 1}, Source: "b1", Stamp: 7}
	return []api.Record{
		&api.StampRecord{Stamp: 7},
		&api.SessionRecord{Client: "x", Session: key.Session, Epoch: api.Epoch(key.Session)},
		&api.SubscriptionRecord{Client: "x", Born: 1, Subscription: sub("a", "")},
		&api.EntryRecord{Handle: 1, Key: key, Epoch: api.Epoch(key.Session), Set: 1, Next: 1},
	}
}
