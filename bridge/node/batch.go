package node

import (
	"sync"
	"sync/atomic"

	"callboard/bridge/overlay"
)

// batchTime ends a batch of expensive inputs early, so that heartbeats do not wait for all of them.
const batchTime = overlay.Instant(overlay.Second / 100)

// urgentInputs overtake the node's queue.
type urgentInputs struct {
	backlog atomic.Bool  // inputs that have left the queue wait for a later batch
	busyAt  atomic.Int64 // when there last was a backlog

	mu     sync.Mutex
	inputs []overlay.Input
}

func (u *urgentInputs) take() []overlay.Input {
	u.mu.Lock()
	defer u.mu.Unlock()
	taken := u.inputs
	u.inputs = nil
	return taken
}

// stepBatch steps the urgent inputs and the first items, and returns the other items.
func (n *Node) stepBatch(items []item) []item {
	now := n.instant()
	n.busySince.Store(int64(now))
	for _, in := range n.urgent.take() {
		n.take(now, in)
	}
	for range batchOf(items) {
		it := &items[0]
		items = items[1:]
		n.step(now, it)
		if it.matched == nil && n.instant()-now >= batchTime {
			break
		}
	}
	n.urgent.backlog.Store(len(items) > 0)
	if len(items) > 0 {
		n.urgent.busyAt.Store(int64(n.instant()))
	}
	return items
}
