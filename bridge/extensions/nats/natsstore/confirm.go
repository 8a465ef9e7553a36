package natsstore

import (
	"context"
	"errors"
	"time"

	"callboard/internal/deadline"
	"callboard/internal/wake"
)

// confirmEach is how often Confirm checks for a renewal while the lease has lapsed.
const confirmEach = 10 * time.Millisecond

// Confirm returns nil once the lease is so recent that no follower can have taken it (E8).
func (t *Term) Confirm(ctx context.Context) error {
	valid := t.stream.length - 2*followEach // a follower counts ticks, and two can come at once
	for {
		t.mu.Lock()
		renewed, refused := t.renewed, t.refused
		t.mu.Unlock()
		if refused != nil || time.Since(renewed) < valid {
			return refused
		}
		wake.Signal(t.lapsed)
		if !deadline.Pause(ctx, confirmEach) {
			return ctx.Err()
		}
	}
}

// Deposed reports whether another process is known to have taken over.
func (t *Term) Deposed() bool {
	_, refused := t.Kept()
	return errors.Is(refused, ErrFollowed)
}

// awaitRenewal waits until the lease is due for renewal. It returns false if ctx ends.
func (t *Term) awaitRenewal(ctx context.Context) bool {
	select {
	case <-time.After(t.stream.length / renewals):
	case <-t.lapsed:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
