package node

import (
	"cmp"
	"math"
	"time"

	"callboard/bridge/node/internal/queue"
	"callboard/internal/concurrent"
)

// A replay that has waited for stallPatience is reported, and again after each stallReminder.
const (
	stallPatience = 5 * time.Second
	stallReminder = time.Minute
)

// backpressure holds back the sessions that can wait while the inboxes are full.
// Node.stepping guards set.
type backpressure struct {
	wait     concurrent.Pointer[chan struct{}]
	watched  concurrent.Pointer[chan struct{}] // the latest wait that has held a replay
	warnedAt time.Time                         // guarded by Node.stepping
}

// set is told whether the inboxes have room.
func (p *backpressure) set(free bool) {
	wait := p.wait.Load()
	switch {
	case free && wait != nil:
		p.wait.Store(nil)
		close(*wait)
	case !free && wait == nil:
		c := make(chan struct{})
		p.wait.Store(&c)
	}
}

// Room returns nil if there is room for readings, else a channel that is closed
// when that may have changed. A session with a Player server that waits for its
// clients (a replay as fast as possible) asks before it reads on, so that
// nothing is lost to subscribers that keep all; those with real robots never do.
func (n *Node) Room() <-chan struct{} {
	if wait := n.backpressure.wait.Load(); wait != nil {
		if n.backpressure.watched.Swap(wait) != wait {
			n.watchStall(wait)
		}
		return *wait
	}
	// Queued readings, and as many that are being stepped, must fit into half an inbox.
	const parts = 8
	inbox := &n.config.Overlay.Inbox
	count := min(queue.Little, cmp.Or(inbox.Count, math.MaxInt)/parts+1)
	return queue.Holds(n.queue, count, cmp.Or(inbox.Bytes, math.MaxInt)/parts+1)
}

// watchStall names the clients that hold up a replay, for as long as wait lasts.
func (n *Node) watchStall(wait *chan struct{}) {
	check := func() {
		if n.backpressure.wait.Load() != wait {
			return
		}
		if time.Since(n.backpressure.warnedAt) >= stallReminder {
			n.backpressure.warnedAt = time.Now()
			n.log.Warn("a replay is waiting for slow or absent clients; each holds it until it reads or limits.inbox.seconds has passed",
				"clients", n.broker.CrowdedClients())
		}
		n.watchStall(wait)
	}
	time.AfterFunc(stallPatience, func() { n.later(check) })
}
