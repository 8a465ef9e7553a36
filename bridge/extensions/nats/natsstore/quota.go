package natsstore

import (
	"context"
	"fmt"
	"math"
	"time"

	"callboard/bridge/extensions/nats/natsconn"
	"callboard/internal/wake"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	unlimited       = math.MaxInt64 / 2 // bytes; leaves room for sums
	minCeiling      = 32 << 10          // bytes
	messageOverhead = 128               // bytes that NATS stores with a message, besides its subject
	accountRetry    = time.Minute       // after a failed request for the account's limits, which may be forbidden
)

// quota tracks how far the stream may grow before it must be compacted (E6).
type quota struct {
	ceiling int64 // bytes
	account int64 // bytes per replica that the account has for the stream and its snapshots
	retryAt time.Time
}

// measure updates the ceiling from the limits of the stream and the account. The stream
// gets a quarter of the account's room, because two snapshots must fit beside it.
func (q *quota) measure(ctx context.Context, js jetstream.JetStream, stream, objects *jetstream.StreamInfo) {
	if time.Now().After(q.retryAt) {
		asking, cancel := context.WithTimeout(ctx, natsconn.AskWait)
		defer cancel()
		if info, err := js.AccountInfo(asking); err == nil {
			q.account = freeBytes(info, int64(max(stream.Config.Replicas, 1))) + int64(stream.State.Bytes+objects.State.Bytes)
		} else if ctx.Err() == nil {
			q.retryAt = time.Now().Add(accountRetry)
		}
	}
	q.ceiling = max(q.account/4, minCeiling)
	if limit := stream.Config.MaxBytes; limit > 0 {
		q.ceiling = min(q.ceiling, limit/2)
	}
}

// freeBytes returns how much more an account can store with so many replicas. Usage counts
// every replica. An account-wide limit does too, whereas a tier's limit counts one.
func freeBytes(info *jetstream.AccountInfo, replicas int64) int64 {
	limit, used := info.Limits.MaxStore/replicas, info.Store
	if tier, ok := info.Tiers[fmt.Sprint("R", replicas)]; ok {
		limit, used = tier.Limits.MaxStore, tier.Store
	}
	if limit <= 0 {
		return unlimited
	}
	return max(min(limit, unlimited)-int64(used)/replicas, 0)
}

// storedSize estimates the bytes that a message occupies in the stream.
func (s *Stream) storedSize(m *message) int64 {
	return int64(len(m.bytes) + len(s.subject) + messageOverhead)
}

// measure updates how much the writer may add, and returns the streams that it looked at.
func (t *Term) measure(ctx context.Context) (stream, objects jetstream.Stream, err error) {
	s := t.stream
	t.mu.Lock()
	stored := t.stored
	t.mu.Unlock()
	if stream, objects, err = s.lookAtBoth(ctx); err != nil {
		return nil, nil, err
	}
	size := stream.CachedInfo().State.Bytes
	s.update(func(now *Status) { now.Bytes = size })
	s.quota.measure(ctx, s.js, stream.CachedInfo(), objects.CachedInfo())
	t.mu.Lock()
	t.allowed = stored + s.quota.ceiling - int64(size)
	t.mu.Unlock()
	wake.Signal(t.wake)
	return stream, objects, nil
}

// admitted returns how many of the waiting batches start below the ceiling. A term's first
// batch is always admitted, because a snapshot needs it. The caller holds w.mu.
func (w *writer) admitted() (batches, bytes int) {
	for _, size := range w.sizes {
		if w.enqueued+int64(bytes) >= w.allowed && (w.taken > 0 || batches > 0) {
			break
		}
		batches, bytes = batches+1, bytes+size
	}
	if w.held = batches < len(w.sizes); w.held {
		wake.Signal(w.crowded)
	}
	return batches, bytes
}

// pause waits for d, or until the writer needs room. It reports whether ctx is still live.
func (t *Term) pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-t.crowded:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
