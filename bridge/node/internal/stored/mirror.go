// Package stored writes owed stops, holds and robots' records to the broker's store, and
// remembers which are there.
package stored

import (
	"context"
	"errors"
	"maps"
	"sync"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/overlay/api"
)

// disk is a store that may report a batch as kept without having written it.
type disk interface {
	Err() error
	Sync() error
}

// mirrored are the spaces that a Mirror restores.
var mirrored = []api.Space{api.SpaceStops, api.SpaceHolds, api.SpaceOrders, api.SpaceRecords, api.SpaceMembers, api.SpaceRoutes, api.SpaceUnread}

// Mirror mirrors the store's stops, holds and orders. It keeps other restored values until their owners take them.
type Mirror struct {
	Store       interface{ Append([]api.Record) uint64 } // nil: nothing outlives the process
	awaitStored func(context.Context, func() uint64) error

	mu     sync.Mutex
	spaces api.Spaces
	synced map[ledger.Stop]bool // their values survive a power cut
}

// New returns an empty mirror. awaitStored calls store between two steps, and waits until its batch is kept.
func New(awaitStored func(ctx context.Context, store func() (batch uint64)) error) *Mirror {
	return &Mirror{awaitStored: awaitStored, spaces: api.Spaces{}, synced: map[ledger.Stop]bool{}}
}

// Restore applies records that are in the store.
func (m *Mirror) Restore(records []api.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.spaces.Restore(records, mirrored...)
}

// Take returns the restored values of a space, and forgets them.
func (m *Mirror) Take(space api.Space) api.Values {
	m.mu.Lock()
	defer m.mu.Unlock()
	values := m.spaces[space]
	delete(m.spaces, space)
	return values
}

// Unread returns an error that names the restored stops, holds and orders that cannot be read, or nil.
func (m *Mirror) Unread() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ofOrders := holds.ParseValues(m.spaces[api.SpaceOrders])
	return errors.Join(ledger.Unread(m.spaces), ofOrders)
}

// values returns a copy of a space.
func (m *Mirror) values(space api.Space) api.Values {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.spaces[space])
}

// append mirrors records, and appends them to the store as one batch. Call it between two steps.
func (m *Mirror) append(records []api.Record) (batch uint64) {
	m.Restore(records)
	if m.Store == nil {
		return 0
	}
	return m.Store.Append(records)
}
