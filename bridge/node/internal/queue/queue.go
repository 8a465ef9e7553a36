// Package queue passes bounded batches of work to one goroutine.
package queue

import (
	"context"
	"errors"
	"math"
	"sync"
)

// ErrStopped is returned once the queue is closed.
var ErrStopped = errors.New("the broker is shutting down")

// Queue carries inputs to the broker's goroutine, in order. What clients and
// the node itself post waits for room; readings never wait: past the limit
// they are refused, and whoever posts them counts that.
type Queue[T any] struct {
	mu      sync.Mutex
	waiting []T
	closed  bool
	room    chan struct{} // closed and replaced when the consumer has taken what waited
	Ready   chan struct{} // holds one token while something waits
	Ended   chan struct{} // closed with the queue

	watched  bool // somebody waits for room, perhaps with less than soft
	attended bool // someone other than the consumer takes what is offered: see attend

	soft int // above it post waits
	hard int // above it offer refuses

	bytes    int // of what was offered and waits
	bodies   int // bytes of tasks' bodies that wait
	MaxBytes int // above it offer refuses; 0: no limit
}

// New returns a queue in which Post waits from soft inputs on, and Offer refuses from hard on.
func New[T any](soft, hard int) *Queue[T] {
	return &Queue[T]{room: make(chan struct{}), Ready: make(chan struct{}, 1), Ended: make(chan struct{}), soft: soft, hard: hard}
}

// Offer puts an input of so many bytes in unless the queue is full or closed.
func Offer[T any](q *Queue[T], in T, bytes int) bool {
	q.mu.Lock()
	ok := !q.closed && len(q.waiting) < q.hard && (q.MaxBytes == 0 || q.bytes+bytes <= q.MaxBytes || q.bytes == 0)
	if ok {
		q.bytes += bytes
		q.waiting = append(q.waiting, in)
	}
	wake := ok && !q.attended
	q.mu.Unlock()
	if wake {
		Signal(q)
	}
	return ok
}

// Attend reports whether nothing waits. If so, what is offered wakes nobody until leave.
func Attend[T any](q *Queue[T]) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.attended = len(q.waiting) == 0
	return q.attended
}

// TakeFew is take if some inputs wait, up to most, and all of them fit. Else it returns nil.
func TakeFew[T any](q *Queue[T], spent []T, most int, fits func(*T) bool) []T {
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
	return takeAll(q, spent)
}

// Leave ends attend, and wakes the consumer for what waits.
func Leave[T any](q *Queue[T]) {
	q.mu.Lock()
	q.attended = false
	waits := len(q.waiting) > 0
	q.mu.Unlock()
	if waits {
		Signal(q)
	}
}

// Must puts an input in whatever waits already: for the few that may neither
// be refused nor wait, such as the end of a connection.
func Must[T any](q *Queue[T], in T) {
	q.mu.Lock()
	if !q.closed {
		q.waiting = append(q.waiting, in)
	}
	q.mu.Unlock()
	Signal(q)
}

// maxBodies is how many bytes of tasks' bodies may wait: no limit counts them yet.
const maxBodies = 16 << 20

// Post puts an input in as soon as there is room. It fails when ctx ends or
// the queue is closed.
func Post[T any](q *Queue[T], ctx context.Context, in T) error { return PostBody(q, ctx, in, 0) }

// PostBody is post of an input with a body of so many bytes. It waits while maxBodies do.
func PostBody[T any](q *Queue[T], ctx context.Context, in T, bytes int) error {
	for {
		q.mu.Lock()
		if q.closed {
			q.mu.Unlock()
			return ErrStopped
		}
		if len(q.waiting) < q.soft && (bytes == 0 || q.bodies < maxBodies) {
			q.bodies += bytes
			q.waiting = append(q.waiting, in)
			q.mu.Unlock()
			Signal(q)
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

// Take hands over everything that waits and takes spent, an emptied slice, to
// fill next.
func Take[T any](q *Queue[T], spent []T) []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	return takeAll(q, spent)
}

// takeAll is take. mu is held.
func takeAll[T any](q *Queue[T], spent []T) []T {
	taken := q.waiting
	q.waiting, q.bytes, q.bodies = spent[:0], 0, 0
	if len(taken) >= q.soft || q.watched {
		q.watched = false
		close(q.room)
		q.room = make(chan struct{})
	}
	return taken
}

// Close refuses what comes from now on and wakes those that wait.
func Close[T any](q *Queue[T]) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.closed {
		q.closed = true
		close(q.Ended)
		close(q.room)
		q.room = make(chan struct{})
	}
}

// Little is how much may wait for the consumer before those that can wait do: so
// much less than an inbox holds that the inboxes fill no further meanwhile.
const Little = 256

// Full returns nil if little waits, else a channel that is closed when that was
// taken.
func Full[T any](q *Queue[T]) <-chan struct{} { return Holds(q, Little, math.MaxInt) }

// Holds is full for a limit of so many inputs or bytes.
func Holds[T any](q *Queue[T], count, bytes int) <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) < count && q.bytes < bytes && (q.MaxBytes == 0 || q.bytes < q.MaxBytes/4) || q.closed {
		return nil
	}
	q.watched = true
	return q.room
}

// Length is how many inputs wait.
func Length[T any](q *Queue[T]) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting)
}

// Signal wakes the consumer.
func Signal[T any](q *Queue[T]) {
	select {
	case q.Ready <- struct{}{}:
	default:
	}
}
