package node

import (
	"context"
	"fmt"

	"callboard/bridge/internal/holds"
	"callboard/bridge/internal/owed"
	"callboard/bridge/overlay"
	"callboard/bridge/robots"
)

// StoredHolds returns the holds in the store. It is valid once Restored is closed.
func (n *Node) StoredHolds() []robots.StoredHold {
	n.owed.mu.Lock()
	defer n.owed.mu.Unlock()
	return n.owed.holds.Holds()
}

// StoreHolds adds and removes holds in one batch, and waits until it would survive a
// takeover or a power cut. After an error it may still be stored.
func (n *Node) StoreHolds(ctx context.Context, add, remove []robots.StoredHold) error {
	var records []overlay.Record
	for key, held := range owed.HoldChanges(add, remove) {
		records = append(records, overlay.NewHoldRecord(key, held))
	}
	return n.storeKeys(ctx, func() []overlay.Record { return records })
}

// storeKeys stores the records that changes returns between two steps, as StoreHolds does.
func (n *Node) storeKeys(ctx context.Context, changes func() []overlay.Record) error {
	err := n.awaitStored(ctx, func() uint64 {
		records := changes()
		n.restoreOwed(records)
		if n.config.Store == nil {
			return 0
		}
		return n.config.Store.Append(records)
	})
	if err != nil {
		return fmt.Errorf("waiting for the store: %w", err)
	}
	if disk, ok := n.config.Store.(Disk); ok {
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
func (o *owedStops) mirrorHold(r overlay.Record) {
	key, value, _ := overlay.ParsePublishing(r)
	_, isHold := owed.ParseHold(key)
	switch {
	case holds.IsKey(key) && value == 0:
		delete(o.orders, key)
	case holds.IsKey(key):
		o.orders[key] = true
	case !isHold:
	case value == 0:
		delete(o.holds, key)
	case o.holds == nil:
		o.holds = owed.Keys{key: true}
	default:
		o.holds[key] = true
	}
}
