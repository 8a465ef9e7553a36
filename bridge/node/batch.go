package node

import (
	"time"

	"callboard/bridge/overlay/api"
)

// batchTime ends a batch of expensive inputs early, so that heartbeats do not wait for all of them.
const batchTime = api.Instant(api.Second / 100)

// stepBatch steps the urgent inputs and the first items, and returns the other items.
func (n *Node) stepBatch(items []item) []item {
	now := n.instant()
	n.busySince.Store(int64(now))
	n.stepUrgent(now)
	for range batchOf(items) {
		it := &items[0]
		items = items[1:]
		n.step(now, it)
		if up, isLinkUp := it.in.(*api.LinkUp); isLinkUp {
			n.urgent.release(linkSession{up.Neighbour, up.Session})
			n.stepUrgent(now) // the session's other frames and its end may be in this batch
		}
		if it.mayTakeLong() && n.instant()-now >= batchTime {
			break
		}
	}
	n.urgent.backlog.Store(len(items) > 0)
	if len(items) > 0 {
		n.urgent.busyAt.Store(int64(n.instant()))
	}
	return items
}

func (n *Node) stepUrgent(now api.Instant) {
	for _, frame := range n.urgent.take() {
		n.take(now, frame)
	}
	for _, it := range n.urgent.takeItems() {
		n.step(now, &it)
	}
}

// Delay returns how long the oldest input has waited for the broker's goroutine at least. Unlike
// Busy, it also grows during a long series of quick batches. It takes no lock.
func (n *Node) Delay() time.Duration {
	since := n.turnSince.Load()
	if since == 0 {
		return n.Busy()
	}
	return time.Duration(int64(n.instant())-since) * time.Microsecond
}

// manyMatches is how many matches make the step of a reading worth a look at the clock.
const manyMatches = 256

// mayTakeLong reports whether an item is other than a reading with few matches.
func (it *item) mayTakeLong() bool {
	if it.matched == nil {
		return true
	}
	count := 0
	for _, key := range it.matched.Matches {
		count += len(key.Subscriptions)
	}
	return count >= manyMatches
}
