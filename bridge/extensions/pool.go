package extensions

import (
	"context"

	"callboard/bridge/config"
	"callboard/bridge/robots"
)

// Pool shares Player servers between this broker and others.
type Pool interface {
	// Run reads the broker's share until ctx ends.
	Run(ctx context.Context) error
	// SetOwn reports the Player servers of the broker's configuration.
	SetOwn([]config.Player)
	// Robots returns the names of all robots of the pool.
	Robots() []string
	// Claim returns the claim under which the broker reads a robot, or nil.
	Claim(robot string) Claim
	// Claims returns all claims that Claim returns.
	Claims() []Claim
}

// Claim is the right to read a Player server of a pool. It stores the owed stops and the holds
// of its robots, because the next broker cannot read this one's store.
type Claim interface {
	Tenure
	OweStops(ctx context.Context, stops []robots.OwedStop, owed bool) error
	OwedStops() []robots.OwedStop
	StoreHolds(ctx context.Context, add, remove []robots.StoredHold) error
	StoredHolds() []robots.StoredHold
	Records() robots.RecordStore
}
