package stored

import (
	"context"
	"fmt"
	"slices"

	"callboard/bridge/drive/ledger"
	"callboard/bridge/overlay/api"
)

// OwedStops returns all stops that are owed.
func (m *Mirror) OwedStops() []ledger.Stop {
	stops, _ := ledger.OwedStops(m.values(api.SpaceStops)) // see Unread
	return stops
}

// OweStops records whether stops are owed, and waits until the record would survive a
// crash or a takeover. After an error it may still be stored. Clearing succeeds even
// on a full disk, because losing that record causes only a needless stop.
func (m *Mirror) OweStops(ctx context.Context, stops []ledger.Stop, due bool) error {
	err := m.awaitStored(ctx, func() uint64 { return m.storeOwed(stops, due) })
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
func (m *Mirror) secure(disk disk, stops []ledger.Stop) error {
	m.mu.Lock()
	first := slices.ContainsFunc(stops, func(s ledger.Stop) bool { return !m.synced[s] })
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

// storeOwed appends one batch. A stop that has been sent stays in the store, for AssumeOwed.
func (m *Mirror) storeOwed(stops []ledger.Stop, due bool) (batch uint64) {
	changes := api.Values{}
	m.mu.Lock()
	for _, s := range stops {
		if due || m.spaces[api.SpaceStops][s.Key()] != "" {
			changes[s.Key()] = api.EncodeValue(ledger.StoredStop{Stop: s, IsOwed: due})
		}
	}
	m.mu.Unlock()
	if len(changes) == 0 {
		return 0
	}
	return m.append(changes.Records(api.SpaceStops))
}

// AssumeOwed handles a store that lost its latest records: every device that was ever
// owed a stop may be owed one now. Robots that the broker only observes are left alone.
func (m *Mirror) AssumeOwed() {
	stops, _ := api.DecodeValues[ledger.Stop](m.values(api.SpaceStops)) // see Unread
	m.storeOwed(stops, true)
}
