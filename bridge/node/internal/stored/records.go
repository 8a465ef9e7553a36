package stored

import (
	"context"

	"callboard/bridge/overlay/api"
)

// Records keeps the robots' records in the broker's store.
type Records struct {
	Mirror *Mirror
}

// Values returns the values that an earlier incarnation has left, once.
func (s *Records) Values() api.Values { return s.Mirror.Take(api.SpaceRecords) }

// Write stores changes in one batch, and waits until it is kept.
func (s *Records) Write(ctx context.Context, changes api.Values) error {
	if s.Mirror.Store == nil {
		return nil
	}
	records := changes.Records(api.SpaceRecords)
	err := s.Mirror.awaitStored(ctx, func() uint64 { return s.Mirror.Store.Append(records) })
	if disk, isDisk := s.Mirror.Store.(disk); isDisk && err == nil {
		return disk.Err()
	}
	return err
}
