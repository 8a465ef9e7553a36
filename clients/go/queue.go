package callboard

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// item is an event on its way to the program, with what to count once it is
// handled.
type item struct {
	event    Event
	source   string    // of sequence
	sequence *sequence // nil: not numbered
	seq      uint64
	bytes    int

	arrived   time.Time
	mayBeLate bool   // it is a notification, and not only of subscriptions that keep the latest
	topic     string // see Client.topicOf

	incarnation uint64 // of seq
	revision    revision
	missed      *missed // replaces seq and incarnation in a gap of dropped notifications

	// Only unread items have these.
	first uint64 // the first number that it accounts for
	group string // see Client.groupOf
}

// queue holds events between the reader and the program. push never blocks:
// beyond the limits it refuses, and the connection is resumed later on.
type queue struct {
	mu     sync.Mutex
	items  []item
	head   int // items[:head] are taken
	bytes  int
	closed bool
	ready  chan struct{} // cap 1: there is something, or the end
	drain  chan struct{} // cap 1: something was taken

	replaced chan struct{} // cap 1: an item that was taken has been replaced

	maxCount, maxBytes int

	keepsBacklog bool // of a resumed client: unread notifications use the reserve, and are not acknowledged

	lockstep   atomic.Bool  // lifts the limits, because a step must arrive whole
	unattended atomic.Bool  // the program has never asked for an event
	callers    atomic.Int32 // commands, reads and waits that are open
}

func newQueue(maxCount, maxBytes int) *queue {
	return &queue{
		ready: make(chan struct{}, 1), drain: make(chan struct{}, 1), replaced: make(chan struct{}, 1),
		maxCount: maxCount, maxBytes: maxBytes,
	}
}

// push adds an item; false says that the queue is full.
func (q *queue) push(it item) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.fits(it.bytes) {
		return false
	}
	q.add(it)
	return true
}

// fits reports whether there is room for an item of that size. mu is held.
func (q *queue) fits(bytes int) bool {
	count := len(q.items) - q.head
	switch {
	case q.lockstep.Load():
		return true
	case q.mayUseReserve():
		// A gap may follow each unread notification.
		return (count-reserveCount)/2 < q.maxCount && q.bytes-reserveBytes < q.maxBytes
	}
	return count < q.maxCount && (count == 0 || q.bytes+bytes <= q.maxBytes)
}

// useReserve begins a call, during which the program may be unable to take events.
func (q *queue) useReserve() (end func()) {
	q.callers.Add(1)
	signal(q.drain) // a reconnect may be waiting for room
	return func() { q.callers.Add(-1) }
}

// mayUseReserve reports whether the program cannot be expected to take events now.
func (q *queue) mayUseReserve() bool { return q.unattended.Load() || q.callers.Load() > 0 }

// force adds an item about the connection itself, of which there are
// at most a few a connection.
func (q *queue) force(it item) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.add(it)
}

func (q *queue) add(it item) {
	q.items = append(q.items, it)
	q.bytes += it.bytes
	signal(q.ready)
}

// rewrite replaces the waiting items.
func (q *queue) rewrite(edit func([]item) []item) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.items = edit(q.items[q.head:])
	q.head = 0
	q.bytes = 0
	for i := range q.items {
		q.bytes += q.items[i].bytes
	}
}

// edit lets a function change the waiting items. It returns the index of one to remove, or -1.
func (q *queue) edit(change func([]item) (removed int)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := change(q.items[q.head:]); i >= 0 {
		q.bytes -= q.items[q.head+i].bytes
		q.items = slices.Delete(q.items, q.head+i, q.head+i+1)
	}
}

// take waits for items and returns those that are there, no more than most, in into's
// memory; none at the end of ctx, or when the queue is closed and empty.
func (q *queue) take(ctx context.Context, into []item, most int) []item {
	for {
		if ctx.Err() != nil {
			return nil
		}
		q.mu.Lock()
		if n := min(most, len(q.items)-q.head); n > 0 {
			taken := q.items[q.head:][:n]
			into = append(into[:0], taken...)
			clear(taken)
			q.head += n
			for i := range into {
				q.bytes -= into[i].bytes
			}
			q.compact()
			q.mu.Unlock()
			signal(q.drain)
			return into
		}
		closed := q.closed
		q.mu.Unlock()
		if closed {
			return nil
		}
		select {
		case <-q.ready:
		case <-ctx.Done():
			return nil
		}
	}
}

// compact reuses the room of taken items, so that the queue's memory follows
// what waits in it.
func (q *queue) compact() {
	switch {
	case q.head == len(q.items):
		if cap(q.items) > 1024 {
			q.items = nil
		}
		q.items, q.head = q.items[:0], 0
	case q.head >= 256 && q.head*2 >= len(q.items):
		n := copy(q.items, q.items[q.head:])
		clear(q.items[n:])
		q.items, q.head = q.items[:n], 0
	}
}

// close lets take end once everything is taken.
func (q *queue) close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	signal(q.ready)
}

// half waits until at most half of the limits waits, unless the reserve may be used and has room.
func (q *queue) half(ctx context.Context) error {
	for {
		q.mu.Lock()
		below := (len(q.items)-q.head)*2 <= q.maxCount && q.bytes*2 <= q.maxBytes
		hasReserve := q.mayUseReserve() && q.fits(0)
		q.mu.Unlock()
		if below || hasReserve {
			return nil
		}
		select {
		case <-q.drain:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// signal wakes whoever waits on ch, which has a capacity of one.
func signal(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}
