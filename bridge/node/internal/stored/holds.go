package stored

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/stopkeys"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
)

// StoredHolds returns the holds in the store.
func (m *Mirror) StoredHolds() []stopkeys.Hold {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.holds.Holds()
}

// StoreHolds adds and removes holds in one batch, and waits until it would survive a
// takeover or a power cut. After an error it may still be stored.
func (m *Mirror) StoreHolds(ctx context.Context, add, remove []stopkeys.Hold) error {
	var records []api.Record
	for key, held := range stopkeys.HoldChanges(add, remove) {
		records = append(records, overlay.NewHoldRecord(key, held))
	}
	return m.storeKeys(ctx, func() []api.Record { return records })
}

// storeKeys stores the records that changes returns between two steps, as StoreHolds does.
func (m *Mirror) storeKeys(ctx context.Context, changes func() []api.Record) error {
	err := m.awaitStored(ctx, func() uint64 {
		records := changes()
		m.Restore(records)
		if m.Store == nil {
			return 0
		}
		return m.Store.Append(records)
	})
	if err != nil {
		return fmt.Errorf("waiting for the store: %w", err)
	}
	if disk, ok := m.Store.(disk); ok {
		if err = disk.Err(); err == nil {
			err = disk.Sync()
		}
	}
	if err != nil {
		return fmt.Errorf("the broker cannot write to its data directory: %w", err)
	}
	return nil
}

// mirrorHold applies a record, if it is that of a hold or an order. The caller holds the lock.
func (m *Mirror) mirrorHold(r api.Record) {
	key, value, _ := overlay.ParsePublishing(r)
	_, isHold := stopkeys.ParseHold(key)
	switch {
	case holds.IsKey(key) && value == 0:
		delete(m.orders, key)
	case holds.IsKey(key):
		m.orders[key] = true
	case !isHold:
	case value == 0:
		delete(m.holds, key)
	default:
		m.holds[key] = true
	}
}

// OrderChanges returns the records that the store lacks of the book.
func (m *Mirror) OrderChanges(book *holds.Book) (records []api.Record) {
	wanted := book.State().Keys()
	m.mu.Lock()
	defer m.mu.Unlock()
	for key := range m.orders {
		if !wanted[key] {
			records = append(records, overlay.NewHoldRecord(key, false))
		}
	}
	for key := range wanted {
		if !m.orders[key] {
			records = append(records, overlay.NewHoldRecord(key, true))
		}
	}
	return records
}

// RestoreOrders returns the stored orders, and the keys that it cannot read.
func (m *Mirror) RestoreOrders() (state holds.State, unread []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	state, unread = holds.ParseKeys(slices.Sorted(maps.Keys(m.orders)))
	for _, key := range unread {
		delete(m.orders, key) // so it stays in the store
	}
	return state, unread
}

// StoreOrders stores the changes of the book, as StoreHolds does.
func (m *Mirror) StoreOrders(ctx context.Context, book *holds.Book) error {
	return m.storeKeys(ctx, func() []api.Record { return m.OrderChanges(book) })
}
