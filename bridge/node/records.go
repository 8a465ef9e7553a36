package node

import (
	"context"

	"callboard/bridge/overlay"
)

// recordStore keeps the robots' records in the broker's store.
type recordStore struct {
	restored    []string
	store       Store
	awaitStored func(ctx context.Context, store func() (batch uint64)) error
}

// Keys returns the keys that an earlier incarnation has left.
func (s *recordStore) Keys() []string { return s.restored }

func (s *recordStore) Write(ctx context.Context, changes map[string]bool) error {
	if s.store == nil {
		return nil
	}
	var records []overlay.Record
	for key, isAdded := range changes {
		records = append(records, overlay.NewHoldRecord(key, isAdded))
	}
	err := s.awaitStored(ctx, func() uint64 { return s.store.Append(records) })
	if disk, isDisk := s.store.(Disk); isDisk && err == nil {
		return disk.Err()
	}
	return err
}
