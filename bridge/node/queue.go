package node

import (
	"context"
	"math"
	"sync"
)

// queue carries inputs to the broker's goroutine, in order. What clients and
// the node itself post waits for room; readings never wait: past the limit
// they are refused, and whoever posts them counts that.
type queue[T any] struct {
	mu      sync.Mutex
	waiting []T
	closed  bool
	room    chan struct{} // closed and replaced when the consumer has taken what waited
	ready   chan struct{} // holds one token while something waits
	ended   chan struct{} // closed with the queue

	watched  bool // somebody waits for room, perhaps with less than soft
	attended bool // someone other than the consumer takes what is offered: see attend

	soft int // above it post waits
	hard int // above it offer refuses

	bytes    int // of what was offered and waits
	bodies   int // bytes of tasks' bodies that wait
	maxBytes int // above it offer refuses; 0: no limit
}

func newQueue[T any](soft, hard int) *queue[T] {
	return &queue[T]{room: make(chan struct{}), ready: make(chan struct{}, 1), ended: make(chan struct{}), soft: soft, hard: hard}
}

// offer puts an input of so many bytes in unless the queue is full or closed.
func (q *queue[T]) offer(in T, bytes int) bool {
	q.mu.Lock()
	ok := !q.closed && len(q.waiting) < q.hard && (q.maxBytes == 0 || q.bytes+bytes <= q.maxBytes || q.bytes == 0)
	if ok {
		q.bytes += bytes
		q.waiting = append(q.waiting, in)
	}
	wake := ok && !q.attended
	q.mu.Unlock()
	if wake {
		q.signal()
	}
	return ok
}

// attend reports whether nothing waits. If so, what is offered wakes nobody until leave.
func (q *queue[T]) attend() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.attended = len(q.waiting) == 0
	return q.attended
}

// takeFew is take if some inputs wait, up to most, and all of them fit. Else it returns nil.
func (q *queue[T]) takeFew(spent []T, most int, fits func(*T) bool) []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 || len(q.waiting) > most {
		return nil
	}
	for i := range q.waiting {
		if !fits(&q.waiting[i]) {
			return nil
		}
	}
	return q.takeAll(spent)
}

// leave ends attend, and wakes the consumer for what waits.
func (q *queue[T]) leave() {
	q.mu.Lock()
	q.attended = false
	waits := len(q.waiting) > 0
	q.mu.Unlock()
	if waits {
		q.signal()
	}
}

// must puts an input in whatever waits already: for the few that may neither
// be refused nor wait, such as the end of a connection.
func (q *queue[T]) must(in T) {
	q.mu.Lock()
	if !q.closed {
		q.waiting = append(q.waiting, in)
	}
	q.mu.Unlock()
	q.signal()
}

// maxBodies is how many bytes of tasks' bodies may wait: no limit counts them yet.
const maxBodies = 16 << 20

// post puts an input in as soon as there is room. It fails when ctx ends or
// the queue is closed.
func (q *queue[T]) post(ctx context.Context, in T) error { return q.postBody(ctx, in, 0) }

// postBody is post of an input with a body of so many bytes. It waits while maxBodies do.
func (q *queue[T]) postBody(ctx context.Context, in T, bytes int) error {
	for {
		q.mu.Lock()
		if q.closed {
			q.mu.Unlock()
			return errStopped
		}
		if len(q.waiting) < q.soft && (bytes == 0 || q.bodies < maxBodies) {
			q.bodies += bytes
			q.waiting = append(q.waiting, in)
			q.mu.Unlock()
			q.signal()
			return nil
		}
		room := q.room
		q.watched = true
		q.mu.Unlock()
		select {
		case <-room:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// take hands over everything that waits and takes spent, an emptied slice, to
// fill next.
func (q *queue[T]) take(spent []T) []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.takeAll(spent)
}

// takeAll is take. mu is held.
func (q *queue[T]) takeAll(spent []T) []T {
	taken := q.waiting
	q.waiting, q.bytes, q.bodies = spent[:0], 0, 0
	if len(taken) >= q.soft || q.watched {
		q.watched = false
		close(q.room)
		q.room = make(chan struct{})
	}
	return taken
}

// close refuses what comes from now on and wakes those that wait.
func (q *queue[T]) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.closed {
		q.closed = true
		close(q.ended)
		close(q.room)
		q.room = make(chan struct{})
	}
}

// little is how much may wait for the consumer before those that can wait do: so
// much less than an inbox holds that the inboxes fill no further meanwhile.
const little = 256

// full returns nil if little waits, else a channel that is closed when that was
// taken.
func (q *queue[T]) full() <-chan struct{} { return q.holds(little, math.MaxInt) }

// holds is full for a limit of so many inputs or bytes.
func (q *queue[T]) holds(count, bytes int) <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) < count && q.bytes < bytes && (q.maxBytes == 0 || q.bytes < q.maxBytes/4) || q.closed {
		return nil
	}
	q.watched = true
	return q.room
}

// length is how many inputs wait.
func (q *queue[T]) length() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting)
}

func (q *queue[T]) signal() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}
