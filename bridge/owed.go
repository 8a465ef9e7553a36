package bridge

import "context"

// fleetClaim is the claim under which a broker reads a robot of its fleet. It stores
// the robot's owed stop, since the next broker cannot read this one's store.
type fleetClaim interface {
	tenure
	Owe(ctx context.Context, robot string, owed bool) error
	Owed(robot string) bool
}

// claim returns a robot's claim, or nil if the robot is the broker's own.
func (b *life) claim(robot string) fleetClaim {
	if b.claims == nil {
		return nil
	}
	return b.claims(robot)
}

// owe implements robots.Config.Owe.
func (b *life) owe(ctx context.Context, robot string, owed bool) error {
	if err := b.checkActive(); err != nil {
		return err
	}
	claim := b.claim(robot)
	if claim == nil {
		return b.node.Owe(ctx, robot, owed)
	}
	if b.tenure != nil { // a successor with the same broker id shares the claim
		if err := b.tenure.Confirm(ctx); err != nil {
			return err
		}
	}
	if !owed && b.node.Owed(robot) { // from before the robot joined the fleet
		if err := b.node.Owe(ctx, robot, false); err != nil {
			return err
		}
	}
	return claim.Owe(ctx, robot, owed)
}

// owed implements robots.Config.Owed.
func (b *life) owed(robot string) bool {
	claim := b.claim(robot)
	return b.node.Owed(robot) || claim != nil && claim.Owed(robot)
}
