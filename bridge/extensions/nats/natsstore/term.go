package natsstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
	"callboard/internal/deadline"
	"callboard/internal/wake"

	"golang.org/x/sync/errgroup"
)

// Why a term ends by itself.
var (
	// ErrFollowed says that another process has become the broker. This one ends (E1).
	ErrFollowed = errors.New("another process has taken over as this broker")
	// ErrSteppedDown says that the stream could not be written. The process follows
	// again (E3).
	ErrSteppedDown = errors.New("this process has stepped down")
)

// errEnded is what a term refuses with that was told to end.
var errEnded = errors.New("the term has ended")

const (
	maxWaiting = 32 << 20        // bytes of records that are not kept, until the term is Full
	renewals   = 6               // of the lease, in its length
	looks      = 20              // at whether NATS has answered, in that length
	endWait    = 2 * time.Second // for the last batches of a term that is told to end
)

// Term is the time in which one process is the broker, and its store meanwhile
// (node.Store).
type Term struct {
	// Lost says that records may be missing at the end of what the follower has got.
	Lost bool

	stream  *Stream
	first   header
	changed chan struct{} // has a token when Kept says something new
	wake    chan struct{} // has one when there is something to write
	crowded chan struct{} // has one when the writer needs a compaction
	lapsed  chan struct{} // has one when Confirm waits for a renewal

	mu       sync.Mutex
	open     []byte          // records that wait for the writer
	sizes    []int           // bytes of each batch in open
	sized    int             // their sum
	awaited  []chan struct{} // closed when those are kept
	appended uint64          // the last batch
	kept     uint64
	waiting  int // bytes of records that are not kept
	refused  error
	renewed  time.Time // when the last renewal of the lease was sent
	stalled  int       // looks since the stream has taken anything of what waits
	silent   int       // looks since NATS has taken anything at all

	enqueued int64 // bytes that the messages of this term need in the stream
	stored   int64 // bytes of those that are stored
	allowed  int64 // value of stored at which the stream reaches its ceiling
	held     bool  // batches wait for a compaction
}

// newTerm returns a term that has begun with a message. Its first batch has seed before
// the broker's own records. Nobody knows whether a seed is the newest state, so it is Lost.
func newTerm(s *Stream, first header, seed []api.Record) *Term {
	t := &Term{Lost: s.lost || len(seed) > 0, stream: s, first: first, changed: make(chan struct{}, 1), wake: make(chan struct{}, 1)}
	t.crowded, t.allowed = make(chan struct{}, 1), s.quota.ceiling-int64(s.Status().Bytes)
	t.lapsed, t.renewed = make(chan struct{}, 1), s.lease.written
	t.encode(seed)
	return t
}

// Append implements node.Store.
func (t *Term) Append(records []api.Record) (batch uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(records) > 0 {
		t.appended++
		t.encode(records)
		t.sizes, t.sized = append(t.sizes, len(t.open)-t.sized), len(t.open)
		wake.Signal(t.wake)
	}
	return t.appended
}

func (t *Term) encode(records []api.Record) {
	for _, r := range records {
		more, err := store.AppendRecord(t.open, r)
		if err != nil {
			t.stream.log.Error("a record cannot be stored", "error", err)
			continue
		}
		t.waiting += len(more) - len(t.open)
		t.open = more
	}
}

// Kept implements node.Store.
func (t *Term) Kept() (batch uint64, refused error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.kept, t.refused
}

// unkept reports whether any batch has yet to reach the stream.
func (t *Term) unkept() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.kept < t.appended
}

// Changed implements node.Store.
func (t *Term) Changed() <-chan struct{} { return t.changed }

// Full implements node.Bounded.
func (t *Term) Full() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.waiting >= maxWaiting
}

// flush writes a batch, an empty one if nothing waits, and waits until it is kept. So no
// other term had begun when flush was called. Batches that wait for a compaction are left out.
func (t *Term) flush(ctx context.Context) error {
	kept := make(chan struct{})
	t.mu.Lock()
	t.awaited = append(t.awaited, kept)
	t.mu.Unlock()
	wake.Signal(t.wake)
	select {
	case <-kept:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Run writes what is appended, renews the lease and makes snapshots. When ctx ends it
// writes the rest, frees the lease and returns nil. Else the error, which Kept says too,
// is ErrFollowed or ErrSteppedDown.
func (t *Term) Run(ctx context.Context) error {
	s, lasting := t.stream, context.WithoutCancel(ctx)
	all, running := errgroup.WithContext(lasting)
	all.Go(func() error { return (&writer{Term: t, last: t.first}).run(running) })
	all.Go(func() error { return t.renew(running) })
	all.Go(func() error { return t.guard(running) })
	all.Go(func() error { return t.compact(running) })
	all.Go(func() error {
		select {
		case <-ctx.Done():
			ending, cancel := context.WithTimeout(running, endWait)
			defer cancel()
			// Batches that are not kept in time were never promised.
			for t.flush(ending) == nil && t.unkept() {
				deadline.Pause(ending, retryWait)
			}
		case <-running.Done():
		}
		return errEnded
	})
	<-running.Done()
	t.mu.Lock()
	t.refused = context.Cause(running)
	t.mu.Unlock()
	wake.Signal(t.changed)
	s.update(func(now *Status) { now.Active, now.Holder = false, "" })
	err := all.Wait()
	switch {
	case errors.Is(err, errEnded):
		if err := s.lease.pass(lasting, holder{}); err != nil {
			s.log.Warn("the lease was not released; the next process waits until it expires", "error", err)
		}
		return nil
	case errors.Is(err, ErrSteppedDown):
		s.counts.steppedDown.Inc()
	}
	return err
}

// renew renews the lease until ctx ends.
func (t *Term) renew(ctx context.Context) error {
	for l := &t.stream.lease; t.awaitRenewal(ctx); {
		switch err := l.pass(ctx, l.self); {
		case errors.Is(err, ErrFollowed):
			return err
		case err == nil:
			t.mu.Lock()
			t.silent, t.renewed = 0, l.written
			t.mu.Unlock()
		}
	}
	return nil
}

// guard ends the term when outputs have waited for the lease's length, or NATS has taken
// nothing for so long (E3). It counts looks, not time: a process that stood still first
// hears what NATS says now.
func (t *Term) guard(ctx context.Context) error {
	for deadline.Pause(ctx, t.stream.length/looks) {
		t.mu.Lock()
		t.silent++
		if t.kept < t.appended && (!t.held || t.stored < t.enqueued) { // a compaction has its own timeout
			t.stalled++
		}
		over := max(t.silent, t.stalled) >= looks
		t.mu.Unlock()
		if over {
			return fmt.Errorf("%w: NATS has stored nothing for %v", ErrSteppedDown, t.stream.length)
		}
	}
	return nil
}
