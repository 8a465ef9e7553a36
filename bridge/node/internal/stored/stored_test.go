package stored

import (
	"context"
	"testing"

	"callboard/bridge/drive/stopkeys"
	"callboard/bridge/overlay/api"
)

func storeAtOnce(_ context.Context, store func() uint64) error {
	store()
	return nil
}

type journal struct{ records []api.Record }

func (j *journal) Append(records []api.Record) uint64 {
	j.records = append(j.records, records...)
	return 0
}

func TestLossRevivesClearedStop(t *testing.T) {
	var store journal
	first := New(storeAtOnce)
	first.Store = &store
	for _, due := range []bool{true, false} {
		if err := first.OweStops(t.Context(), []stopkeys.Stop{{Robot: "r0"}}, due); err != nil {
			t.Fatal(err)
		}
		next := New(storeAtOnce)
		next.Restore(store.records)
		if next.Owed("r0") != due {
			t.Errorf("owed = %v was not restored", due)
		}
		next.AssumeOwed()
		if !next.Owed("r0") {
			t.Error("no stop is owed after a loss")
		}
	}
}
