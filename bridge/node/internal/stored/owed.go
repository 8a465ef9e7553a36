// Package stored writes owed stops, holds and robots' records to the broker's store, and
// remembers which are there.
package stored

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"callboard/bridge/drive/stopkeys"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
)

// disk is a store that may report a batch as kept without having written it.
type disk interface {
	Err() error
	Sync() error
}

// Mirror mirrors the store's records of stops and holds.
type Mirror struct {
	Store       interface{ Append([]api.Record) uint64 } // nil: nothing outlives the process
	awaitStored func(context.Context, func() uint64) error

	mu     sync.Mutex
	keys   stopkeys.Keys          // a key that was ever set stays, as false
	synced map[stopkeys.Stop]bool // their keys survive a power cut
	holds  stopkeys.Keys          // apart from keys, which AssumeOwed revives
	orders map[string]bool        // the keys of the holds.State
}

// New returns an empty mirror. awaitStored calls store between two steps, and waits until its batch is kept.
func New(awaitStored func(ctx context.Context, store func() (batch uint64)) error) *Mirror {
	return &Mirror{awaitStored: awaitStored, keys: stopkeys.Keys{}, synced: map[stopkeys.Stop]bool{}, holds: stopkeys.Keys{}, orders: map[string]bool{}}
}

// Owed reports whether a robot is owed a stop.
func (m *Mirror) Owed(robot string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.keys[robot]
}

// OwedStops returns all stops that are owed.
func (m *Mirror) OwedStops() []stopkeys.Stop {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.keys.Stops("")
}

// OweStops records whether stops are owed, and waits until the record would survive a
// crash or a takeover. After an error it may still be stored. Clearing succeeds even
// on a full disk, because losing that record causes only a needless stop.
func (m *Mirror) OweStops(ctx context.Context, stops []stopkeys.Stop, due bool) error {
	err := m.awaitStored(ctx, func() uint64 {
		return m.storeOwed(func(k stopkeys.Keys) stopkeys.Keys { return k.Changes(stops, due) })
	})
	if err != nil {
		return fmt.Errorf("waiting for the store: %w", err)
	}
	if disk, ok := m.Store.(disk); ok && due {
		if err := m.secure(disk, stops); err != nil {
			return fmt.Errorf("the broker cannot write to its data directory: %w", err)
		}
	}
	return nil
}

// secure returns an error unless the disk has the stops that were just appended. Only a
// stop's first record needs a sync: from then on, AssumeOwed covers a power cut.
func (m *Mirror) secure(disk disk, stops []stopkeys.Stop) error {
	m.mu.Lock()
	first := slices.ContainsFunc(stops, func(s stopkeys.Stop) bool { return !m.synced[s] })
	m.mu.Unlock()
	if err := disk.Err(); err != nil || !first {
		return err
	}
	if err := disk.Sync(); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range stops {
		m.synced[s] = true
	}
	return nil
}

// storeOwed appends the changes that change returns for the current keys, as one batch.
func (m *Mirror) storeOwed(change func(stopkeys.Keys) stopkeys.Keys) (batch uint64) {
	m.mu.Lock()
	changes := change(m.keys)
	maps.Copy(m.keys, changes)
	m.mu.Unlock()
	if m.Store == nil || len(changes) == 0 {
		return 0
	}
	var records []api.Record
	for key, in := range changes {
		records = append(records, overlay.NewStopRecord(key, in))
	}
	return m.Store.Append(records)
}

// Restore applies records that are in the store.
func (m *Mirror) Restore(records []api.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, r := range records {
		if key, in, ok := overlay.ParseStopRecord(r); ok {
			m.keys[key] = in
		}
		m.mirrorHold(r)
	}
}

// AssumeOwed handles a store that lost its latest records: every device that was ever
// owed a stop may be owed one now. Robots that the broker only observes are left alone.
func (m *Mirror) AssumeOwed() {
	m.storeOwed(func(k stopkeys.Keys) stopkeys.Keys { return stopkeys.NewKeys(slices.Collect(maps.Keys(k))) })
}
