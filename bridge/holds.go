package bridge

import (
	"context"
	"slices"

	"callboard/bridge/robots"
)

// holdStore implements robots.HoldStore.
type holdStore struct{ *life }

func (b holdStore) Record(ctx context.Context, robot string, add, remove []robots.StoredHold) error {
	if err := b.checkActive(); err != nil {
		return err
	}
	claim := b.claim(robot)
	if claim == nil && b.hooks.StoreHolds != nil {
		return b.hooks.StoreHolds(ctx, incarnation{b.life}, add, remove)
	}
	if claim == nil {
		return b.node.StoreHolds(ctx, add, remove)
	}
	if b.tenure != nil { // a successor with the same broker id shares the claim
		if err := b.tenure.Confirm(ctx); err != nil {
			return err
		}
	}
	if err := claim.StoreHolds(ctx, add, remove); err != nil {
		return err
	}
	// A record from before the robot joined the pool would outlast a release at another broker.
	changed := slices.Concat(add, remove)
	if slices.ContainsFunc(b.node.StoredHolds(), func(h robots.StoredHold) bool { return slices.Contains(changed, h) }) {
		return b.node.StoreHolds(ctx, nil, changed)
	}
	return nil
}

func (b holdStore) Holds() []robots.StoredHold {
	holds := b.node.StoredHolds()
	if b.pool != nil {
		for _, claim := range b.pool.Claims() {
			holds = append(holds, claim.StoredHolds()...)
		}
	}
	return holds
}

func (b holdStore) Caveat(string) string {
	if b.hooks.HoldCaveat == nil || b.checkActive() != nil {
		return ""
	}
	return b.hooks.HoldCaveat()
}
