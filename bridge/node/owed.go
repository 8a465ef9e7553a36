package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"callboard/bridge/internal/owed"
	"callboard/bridge/overlay"
	"callboard/bridge/robots"
)

// owedStops mirrors the store's records of stops and holds.
type owedStops struct {
	mu     sync.Mutex
	keys   owed.Keys                // a key that was ever set stays, as false
	synced map[robots.OwedStop]bool // their keys survive a power cut
	holds  owed.Keys                // apart from keys, which assumeOwed revives
	orders map[string]bool          // the keys of the holds.State
}

// Owed reports whether a robot is owed a stop. It is valid once Restored is closed.
func (n *Node) Owed(robot string) bool {
	n.owed.mu.Lock()
	defer n.owed.mu.Unlock()
	return n.owed.keys[robot]
}

// OwedStops returns all stops that are owed. It is valid once Restored is closed.
func (n *Node) OwedStops() []robots.OwedStop {
	n.owed.mu.Lock()
	defer n.owed.mu.Unlock()
	return n.owed.keys.Stops("")
}

// Owe is OweStops for a robot whose devices are unknown.
func (n *Node) Owe(ctx context.Context, robot string, owed bool) error {
	return n.OweStops(ctx, []robots.OwedStop{{Robot: robot}}, owed)
}

// OweStops records whether stops are owed, and waits until the record would survive a
// crash or a takeover. After an error it may still be stored. Clearing succeeds even
// on a full disk, because losing that record causes only a needless stop.
func (n *Node) OweStops(ctx context.Context, stops []robots.OwedStop, due bool) error {
	err := n.awaitStored(ctx, func() uint64 {
		return n.storeOwed(func(k owed.Keys) owed.Keys { return k.Changes(stops, due) })
	})
	if err != nil {
		return fmt.Errorf("waiting for the store: %w", err)
	}
	if disk, ok := n.config.Store.(Disk); ok && due {
		if err := n.owed.secure(disk, stops); err != nil {
			return fmt.Errorf("the broker cannot write to its data directory: %w", err)
		}
	}
	return nil
}

// secure returns an error unless the disk has the stops that were just appended. Only a
// stop's first record needs a sync: from then on, assumeOwed covers a power cut.
func (o *owedStops) secure(disk Disk, stops []robots.OwedStop) error {
	o.mu.Lock()
	first := slices.ContainsFunc(stops, func(s robots.OwedStop) bool { return !o.synced[s] })
	o.mu.Unlock()
	if err := disk.Err(); err != nil || !first {
		return err
	}
	if err := disk.Sync(); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range stops {
		o.synced[s] = true
	}
	return nil
}

// storeOwed appends the changes that change returns for the current keys, as one batch.
func (n *Node) storeOwed(change func(owed.Keys) owed.Keys) (batch uint64) {
	n.owed.mu.Lock()
	changes := change(n.owed.keys)
	maps.Copy(n.owed.keys, changes)
	n.owed.mu.Unlock()
	if n.config.Store == nil || len(changes) == 0 {
		return 0
	}
	var records []overlay.Record
	for key, in := range changes {
		records = append(records, overlay.NewStopRecord(key, in))
	}
	return n.config.Store.Append(records)
}

func (n *Node) restoreOwed(records []overlay.Record) {
	n.owed.mu.Lock()
	defer n.owed.mu.Unlock()
	for _, r := range records {
		if key, in, ok := overlay.ParseStopRecord(r); ok {
			n.owed.keys[key] = in
		}
		n.owed.mirrorHold(r)
	}
}

// assumeOwed handles a store that lost its latest records: every device that was ever
// owed a stop may be owed one now. Robots that the broker only observes are left alone.
func (n *Node) assumeOwed() {
	n.storeOwed(func(k owed.Keys) owed.Keys { return owed.NewKeys(slices.Collect(maps.Keys(k))) })
}
