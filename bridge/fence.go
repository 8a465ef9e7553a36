package bridge

import (
	"context"
	"errors"
	"time"

	"callboard/bridge/extensions"
	"callboard/bridge/robots"
	"callboard/internal/deadline"
	"callboard/subscribe/protocol"
)

// A tenure gets confirmTries × confirmWait to confirm itself. Counting tries lets a
// process that was suspended meanwhile hear of its successor first.
const (
	confirmTries     = 10
	confirmWait      = 50 * time.Millisecond
	quickConfirmWait = time.Millisecond
)

// fence returns an error unless this broker may send to a robot now.
func (b *life) fence(ctx context.Context, robot string) error {
	if err := b.checkActive(); err != nil {
		return err
	}
	var all []extensions.Tenure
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
	if b.isInLastingDoubt() {
		return permit(ctx, all, 1, quickConfirmWait)
	}
	return permit(ctx, all, confirmTries, confirmWait)
}

// watchClaims keeps testing the claims of a pool. While they are in doubt, a stop need not test that again.
func (b *life) watchClaims(ctx context.Context) error {
	for deadline.Pause(ctx, confirmWait) {
		claims := b.pool.Claims()
		if len(claims) == 0 {
			continue
		}
		if errors.Is(permit(ctx, []extensions.Tenure{claims[0]}, confirmTries, confirmWait), robots.ErrInDoubt) {
			b.doubtedAt.Store(new(time.Now()))
		} else {
			b.doubtedAt.Store(nil)
		}
	}
	return nil
}

// isInLastingDoubt is false in a process that has been suspended since its last test.
func (b *life) isInLastingDoubt() bool {
	at := b.doubtedAt.Load()
	return at != nil && time.Since(*at) < 2*confirmTries*confirmWait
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
func permit(ctx context.Context, all []extensions.Tenure, tries int, wait time.Duration) error {
	if len(all) == 0 {
		return nil
	}
	err := context.DeadlineExceeded
	for try := 0; try < tries && errors.Is(err, context.DeadlineExceeded); try++ {
		err = confirm(ctx, all, wait)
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

func confirm(ctx context.Context, all []extensions.Tenure, wait time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for _, t := range all {
		if err := t.Confirm(ctx); err != nil {
			return err
		}
	}
	return nil
}

func unavailable(why string) error {
	return &protocol.Problem{Code: protocol.Unavailable, Message: why}
}
