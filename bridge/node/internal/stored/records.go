package stored

import (
	"context"

	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
)

// Records keeps the robots' records in the broker's store.
type Records struct {
	Restored []string
	Mirror   *Mirror
}

// Keys returns the keys that an earlier incarnation has left.
func (s *Records) Keys() []string { return s.Restored }

// Write adds and removes keys in one batch, and waits until it is kept.
func (s *Records) Write(ctx context.Context, changes map[string]bool) error {
	if s.Mirror.Store == nil {
		return nil
	}
	var records []api.Record
	for key, isAdded := range changes {
		records = append(records, overlay.NewHoldRecord(key, isAdded))
	}
	err := s.Mirror.awaitStored(ctx, func() uint64 { return s.Mirror.Store.Append(records) })
	if disk, isDisk := s.Mirror.Store.(disk); isDisk && err == nil {
		return disk.Err()
	}
	return err
}
