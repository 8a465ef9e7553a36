package callboard

import (
	"cmp"
	"errors"
	"slices"

	"callboard/subscribe/protocol"
)

// maxUnreleased is the size of unread items that are acknowledged together. It is well
// below the broker's window of 1 MiB, because the broker measures them differently.
const maxUnreleased = 256 << 10

// defaultWindow applies if a welcome names none.
const defaultWindow = 1024

// The queue has this much more room for other events until the program listens.
const (
	reserveCount = 1 << 16
	reserveBytes = 64 << 20
)

var errMissedState = errors.New("the application missed a change of state; reconnecting to get the current one")

// missed is a queued gap that stands for dropped notifications. Client.mu guards it.
type missed struct {
	last        uint64 // the gap's To points here
	incarnation uint64 // of last
	hadState    bool
}

// unread admits notifications to the queue until the program first asks for an event.
// Client.mu guards it.
type unread struct {
	window   int // the broker's
	maxBytes int // of a source's items that are not released
	count    int // of the items that were kept
	bytes    int
	gaps     map[*sequence]*missed
}

// add queues a numbered item, or drops it into its source's gap. first is the first
// number that the item accounts for.
func (u *unread) add(q *queue, it item, first uint64) {
	u.release(it)
	hasRoom := u.count < q.maxCount && (u.count == 0 || u.bytes+it.bytes <= q.maxBytes)
	if hasRoom && len(u.gaps) == 0 {
		u.count++
		u.bytes += it.bytes
		q.force(it)
		it.revision.apply(stageReceived)
		return
	}
	m := u.gaps[it.sequence]
	if m == nil {
		m = &missed{}
		u.gaps[it.sequence] = m
		gap := protocol.Gap{Op: protocol.OpGap, Source: it.source, From: first, To: &m.last, Why: "the application was not listening"}
		q.force(item{event: &Gap{gap}, source: it.source, sequence: it.sequence, missed: m})
	}
	m.last = it.seq
	m.incarnation = it.incarnation
	if n, is := it.event.(*Notification); is && slices.ContainsFunc(n.Subscriptions, hasState) {
		m.hadState = true
	}
}

func hasState(m protocol.Matched) bool { return m.State != nil }

// release allows acknowledgements up to an item, if the broker would otherwise wait.
func (u *unread) release(it item) {
	s := it.sequence
	s.unreleased += it.bytes
	if it.seq-s.settled() >= uint64(cmp.Or(u.window, defaultWindow)) || s.unreleased >= u.maxBytes {
		s.released = it.seq
		s.unreleased = 0
	}
}

// startListening records that the program takes events, so none is dropped from now on.
func (c *Client) startListening() {
	if !c.queue.unattended.Load() {
		return
	}
	c.mu.Lock() // waits for a gap that is being extended
	defer c.mu.Unlock()
	c.queue.unattended.Store(false)
}
