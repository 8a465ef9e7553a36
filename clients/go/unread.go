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

// The queue has this much more room for other events until the program listens, and while it reads or waits.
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
	revision    revision // of the evicted notifications, which the belief counts as received
}

// summarize returns the gap's item with all that it stands for.
func (m *missed) summarize(gap item) item {
	gap.seq = m.last
	gap.incarnation = m.incarnation
	gap.revision = m.revision
	return gap
}

// unread admits notifications to the queue until the program first asks for an event.
// Client.mu guards it.
type unread struct {
	window   int                   // the broker's
	maxBytes int                   // of a source's items that are not released
	kept     load                  // of the numbered items, without the gaps made here
	gaps     map[*sequence]*missed // those that end their source's items, and can still grow

	isCrowded     bool // eviction makes no more room, so matches of every subscriptions are dropped
	isOverflowing bool // another item was dropped, so all later ones are
}

// add queues a numbered item, or drops it into its source's gap.
func (u *unread) add(q *queue, it item) {
	u.release(it)
	bound := load{count: q.maxCount, bytes: q.maxBytes}
	if !u.isCrowded && !u.kept.admits(it, bound) {
		q.rewrite(func(items []item) []item { return u.evict(items, it, bound) })
	}
	isShed := u.isCrowded && it.group != ""
	if !isShed && !u.kept.admits(it, bound) {
		u.isOverflowing = true
	}
	if isShed || u.isOverflowing {
		if gap, isNew := u.drop(it); isNew {
			q.force(gap)
		}
		return
	}
	delete(u.gaps, it.sequence)
	u.kept.add(it)
	q.force(it)
	it.revision.apply(stageReceived)
}

// evict replaces victims with gaps. It frees an eighth of the bound besides room for next,
// so that the pass over all items is rare.
func (u *unread) evict(items []item, next item, bound load) []item {
	target := load{count: bound.count - bound.count/8, bytes: bound.bytes - bound.bytes/8}
	isEvicted := make([]bool, len(items))
	for _, i := range victims(items, bound) {
		if u.kept.admits(next, target) {
			break
		}
		isEvicted[i] = true
		u.kept.remove(items[i])
	}
	u.isCrowded = !u.kept.admits(next, target)
	clear(u.gaps)
	var remaining []item
	for i, it := range items {
		if !isEvicted[i] && it.missed == nil {
			delete(u.gaps, it.sequence)
			remaining = append(remaining, it)
			continue
		}
		if it.missed != nil {
			it = it.missed.summarize(it)
		}
		if gap, isNew := u.drop(it); isNew {
			remaining = append(remaining, gap)
		}
		gap := u.gaps[it.sequence]
		gap.revision = append(gap.revision, it.revision...)
	}
	return remaining
}

// drop extends the gap of an item's source. A new gap is returned, to be queued.
func (u *unread) drop(it item) (gap item, isNew bool) {
	m := u.gaps[it.sequence]
	if m == nil {
		m = &missed{}
		u.gaps[it.sequence] = m
		event := &Gap{protocol.Gap{Op: protocol.OpGap, Source: it.source, From: it.first, To: &m.last, Why: "the application was not listening"}}
		gap = item{event: event, source: it.source, sequence: it.sequence, first: it.first, missed: m}
		isNew = true
	}
	m.last = it.seq
	m.incarnation = it.incarnation
	if n, is := it.event.(*Notification); is && slices.ContainsFunc(n.Subscriptions, hasState) {
		m.hadState = true
	}
	return gap, isNew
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
