package stored

import (
	"context"
	"testing"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/ledger"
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
		if err := first.OweStops(t.Context(), []ledger.Stop{{Robot: "r0"}}, due); err != nil {
			t.Fatal(err)
		}
		next := New(storeAtOnce)
		next.Restore(store.records)
		if (next.OwedStops() != nil) != due {
			t.Errorf("owed = %v was not restored", due)
		}
		next.AssumeOwed()
		if len(next.OwedStops()) != 1 {
			t.Error("no stop is owed after a loss")
		}
	}
}

func TestUnreadOrderIsReportedAndStays(t *testing.T) {
	m := New(storeAtOnce)
	m.Restore(api.Values{"b\t1": "{", "b\t1\tr0\t": `{"broker":"b","number":1,"released":[{"pattern":"r0"}]}`}.Records(api.SpaceOrders))
	if m.Unread() == nil {
		t.Error("it is not reported")
	}
	var book holds.Book
	book.Merge(m.RestoreOrders())
	if changes := m.OrderChanges(&book); changes != nil {
		t.Errorf("got the change %+v", changes[0])
	}
}
