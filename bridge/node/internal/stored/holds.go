package stored

import (
	"context"
	"fmt"
	"maps"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/overlay/api"
)

// StoredHolds returns the holds in the store.
func (m *Mirror) StoredHolds() []ledger.StoredHold {
	all, _ := api.DecodeValues[ledger.StoredHold](m.values(api.SpaceHolds)) // see Unread
	return all
}

// StoreHolds adds and removes holds in one batch, and waits until it would survive a
// takeover or a power cut. After an error it may still be stored.
func (m *Mirror) StoreHolds(ctx context.Context, add, remove []ledger.StoredHold) error {
	records := ledger.HoldChanges(add, remove).Records(api.SpaceHolds)
	return m.storeSynced(ctx, func() []api.Record { return records })
}

// storeSynced stores the records that changes returns between two steps, as StoreHolds does.
func (m *Mirror) storeSynced(ctx context.Context, changes func() []api.Record) error {
	if err := m.awaitStored(ctx, func() uint64 { return m.append(changes()) }); err != nil {
		return fmt.Errorf("waiting for the store: %w", err)
	}
	disk, isDisk := m.Store.(disk)
	if !isDisk {
		return nil
	}
	err := disk.Err()
	if err == nil {
		err = disk.Sync()
	}
	if err != nil {
		return fmt.Errorf("the broker cannot write to its data directory: %w", err)
	}
	return nil
}

// OrderChanges returns the records that the store lacks of the book.
func (m *Mirror) OrderChanges(book *holds.Book) []api.Record {
	return m.values(api.SpaceOrders).ChangesTo(book.State().Values()).Records(api.SpaceOrders)
}

// RestoreOrders returns the orders in the store. It forgets the values that it cannot read, so that they stay there; see Unread.
func (m *Mirror) RestoreOrders() holds.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	state, _ := holds.ParseValues(m.spaces[api.SpaceOrders])
	read := state.Values()
	maps.DeleteFunc(m.spaces[api.SpaceOrders], func(key, _ string) bool { return read[key] == "" })
	return state
}

// StoreOrders stores the changes of the book, as StoreHolds does.
func (m *Mirror) StoreOrders(ctx context.Context, book *holds.Book) error {
	return m.storeSynced(ctx, func() []api.Record { return m.OrderChanges(book) })
}
