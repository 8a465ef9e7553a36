package store

import (
	"bytes"
	"fmt"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"

	"go.etcd.io/bbolt"
)

func TestTrueStatesShareTheirReading(t *testing.T) {
	const states = 500
	scan := fmt.Appendf(nil, `{"ranges":"%4000s"}`, "")
	given := func(seq uint64, from, to int, state bool) []api.Record {
		hit := api.GivenHit{Handle: 1, Seq: seq, Revision: 1}
		for i := from; i < to; i++ {
			hit.Names = append(hit.Names, protocol.Matched{ID: fmt.Sprint("s", i), State: &state})
		}
		reading := &api.Reading{Robot: "r0", Interface: "laser", Time: float64(seq), JSON: scan}
		return []api.Record{&api.GivenRecord{Reading: reading, Hits: []api.GivenHit{hit}}, &api.AckedRecord{Handle: 1, Num: seq}}
	}
	dir := t.TempDir()
	s := open(t, dir)
	defer func() { s.Close() }()
	reopen := func(wantStates, wantCopies int) {
		t.Helper()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = open(t, dir)
		restored := 0
		for _, r := range s.Restored().Records {
			if state, isState := r.(*api.StateRecord); isState && bytes.Equal(state.Reading.JSON, scan) {
				restored++
			}
		}
		if copies := countValuesWith(t, s, scan); restored != wantStates || copies != wantCopies {
			t.Fatalf("%d states have their reading, in %d copies; want %d in %d", restored, copies, wantStates, wantCopies)
		}
	}
	s.Append(append(prelude(), given(1, 0, states, true)...))
	reopen(states, 1)
	s.Append(given(2, 1, states, false))
	reopen(1, 1)
	s.Append(given(3, 0, states, true))
	reopen(states, 1)
	s.Append([]api.Record{&api.StatesEnded{Handle: 1, ID: "s7"}})
	reopen(states-1, 1)
	s.Append([]api.Record{&api.EntryEnded{Handle: 1}})
	reopen(0, 0)
}

func countValuesWith(t *testing.T, s *Store, part []byte) (count int) {
	t.Helper()
	err := s.db.View(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(_ []byte, bucket *bbolt.Bucket) error {
			return bucket.ForEach(func(_, value []byte) error {
				count += bytes.Count(value, part)
				return nil
			})
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return count
}
