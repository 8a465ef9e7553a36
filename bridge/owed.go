package bridge

import (
	"context"
	"slices"

	"callboard/bridge/extensions"
	"callboard/bridge/robots"
)

// claim returns a robot's claim, or nil if the robot is the broker's own.
func (b *life) claim(robot string) extensions.Claim {
	if b.pool == nil {
		return nil
	}
	return b.pool.Claim(robot)
}

// claimRecords implements robots.Config.ClaimOf.
func (b *life) claimRecords(robot string) robots.RecordStore {
	if claim := b.claim(robot); claim != nil {
		return claim.Records()
	}
	return nil
}

// stopStore implements robots.StopStore.
type stopStore struct{ *life }

func (b stopStore) Record(ctx context.Context, robot string, stops []robots.OwedStop, owed bool) error {
	if err := b.checkActive(); err != nil {
		return err
	}
	claim := b.claim(robot)
	if claim == nil {
		return b.node.OweStops(ctx, stops, owed)
	}
	if b.tenure != nil { // a successor with the same broker id shares the claim
		if err := b.tenure.Confirm(ctx); err != nil {
			return err
		}
	}
	among := func(s robots.OwedStop) bool { return slices.Contains(stops, s) }
	if !owed && slices.ContainsFunc(b.node.OwedStops(), among) { // from before the robot joined the pool
		if err := b.node.OweStops(ctx, stops, false); err != nil {
			return err
		}
	}
	return claim.OweStops(ctx, stops, owed)
}

func (b stopStore) Owed() []robots.OwedStop {
	stops := b.node.OwedStops()
	if b.pool != nil {
		for _, claim := range b.pool.Claims() {
			stops = append(stops, claim.OwedStops()...)
		}
	}
	return stops
}

// isPooled implements robots.Config.IsPooled.
func (b *life) isPooled(robot string) bool {
	return b.pool != nil && slices.Contains(b.pool.Robots(), robot)
}
