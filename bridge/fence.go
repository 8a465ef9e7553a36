package bridge

import (
	"context"
	"errors"
	"time"

	"callboard/bridge/robots"
)

// tenure is a right to command robots that another process can take over: being a
// pair's active side, holding a store's lease, or holding a fleet's claim.
type tenure interface {
	// Confirm waits until the right is known to hold. It fails if the right has ended.
	Confirm(ctx context.Context) error
	// Deposed reports whether a successor is known to have the right.
	Deposed() bool
}

// A tenure gets confirmTries × confirmWait to confirm itself. Counting tries lets a
// process that was suspended meanwhile hear of its successor first.
const (
	confirmTries = 10
	confirmWait  = 50 * time.Millisecond
)

// fence returns an error unless this broker may send to a robot now.
func (b *life) fence(ctx context.Context, robot string) error {
	if err := b.checkActive(); err != nil {
		return err
	}
	var all []tenure
	if b.tenure != nil {
		select {
		case <-b.node.Restored():
		case <-ctx.Done():
			return ctx.Err()
		}
		all = append(all, b.tenure)
	}
	if claim := b.claim(robot); claim != nil {
		all = append(all, claim)
	}
	return permit(ctx, all)
}

// checkActive fails on a standby, which reads robots before the rest of it is built.
func (b *life) checkActive() error {
	if b.life.Load() != b {
		return unavailable("this process is not the active broker")
	}
	return nil
}

// permit requires all tenures to be confirmed. If they are merely in doubt, it still
// permits stops, because there may be no successor to send them.
func permit(ctx context.Context, all []tenure) error {
	if len(all) == 0 {
		return nil
	}
	err := context.DeadlineExceeded
	for try := 0; try < confirmTries && errors.Is(err, context.DeadlineExceeded); try++ {
		err = confirm(ctx, all)
	}
	for _, t := range all {
		if t.Deposed() {
			return unavailable("another broker has taken over; send the command again")
		}
	}
	if err != nil {
		return robots.ErrInDoubt
	}
	return nil
}

func confirm(ctx context.Context, all []tenure) error {
	ctx, cancel := context.WithTimeout(ctx, confirmWait)
	defer cancel()
	for _, t := range all {
		if err := t.Confirm(ctx); err != nil {
			return err
		}
	}
	return nil
}
