package roslive

import (
	"sort"
	"time"
)

const (
	// foxglove_bridge 3 queues 1,024 messages for a client, and drops the oldest silently. Half of
	// that leaves room for errors of the measured wait.
	riskyQueueLength = 512
	// lateWait is the wait in that queue from which events are not current.
	lateWait = 500 * time.Millisecond
)

// backlog follows a bridge's queue of messages. After its last drop, a full queue is delivered
// whole, so counting the messages that have waited together finds a loss.
type backlog struct {
	waits meter // unlike the Conn's, it takes all topics, because a robot need not have sensors

	arrivals []arrival // a ring of the latest riskyQueueLength
	oldest   int
	latestAt time.Time
	newest   int64 // ns, the highest simulated receive time

	isLate        bool
	hasOverflowed bool // it may have, since it was last empty
}

type arrival struct {
	at    time.Time
	clock int64 // ns, the simulated time by then
}

// take takes a message, and the results of Conn.Time.
func (b *backlog) take(now time.Time, m Message, clock int64, simulated bool) {
	b.latestAt = now
	var wait time.Duration
	switch {
	case simulated && m.Received < b.newest && b.newest <= clock:
		return // a latched message keeps its first receive time
	case simulated:
		wait = b.simulatedWait(now, m.Received, clock)
	case m.Received > earliestWall:
		b.waits.takeMessage(now, m.Received)
		wait = b.waits.queued
	}
	isDelayed := wait >= leastBacklog || m.Late
	b.isLate = wait >= lateWait || b.isLate && isDelayed
	if len(b.arrivals) < riskyQueueLength {
		b.arrivals = append(b.arrivals, arrival{now, clock})
		return
	}
	first := b.arrivals[b.oldest]
	hasWaitedForAll := wait > now.Sub(first.at) || simulated && m.Received < first.clock
	if hasWaitedForAll && isDelayed {
		b.noteOverflow()
	}
	b.arrivals[b.oldest] = arrival{now, clock}
	b.oldest = (b.oldest + 1) % riskyQueueLength
}

// simulatedWait returns the real time since the clock, which overtakes the queue, passed a receive time.
func (b *backlog) simulatedWait(now time.Time, received, clock int64) time.Duration {
	count := len(b.arrivals)
	nth := func(i int) arrival { return b.arrivals[(b.oldest+i)%count] }
	b.newest = received
	if count > 0 && clock < nth(count-1).clock { // the simulation has restarted
		b.arrivals = b.arrivals[:0]
		b.oldest = 0
		return 0
	}
	passed := sort.Search(count, func(i int) bool { return nth(i).clock > received })
	if passed == count {
		return 0
	}
	return now.Sub(nth(passed).at)
}

func (b *backlog) noteOverflow() {
	b.hasOverflowed = true
	b.isLate = true
}

// review takes the state of the pings: whether they are overdue, and when the latest answered one
// was sent. It reports true once for each backlog that may have lost messages, when that has ended.
func (b *backlog) review(isStalled bool, pingedAt time.Time) (hasLost bool) {
	switch {
	case isStalled:
		b.isLate = true
	case pingedAt.Sub(b.latestAt) >= lateWait: // the bridge has nothing to send
		b.isLate = false
		b.waits = meter{}
	}
	if b.isLate || !b.hasOverflowed {
		return false
	}
	b.hasOverflowed = false
	return true
}

// hidesEvents reports whether a topic may have a newer message than the latest that has arrived.
func (b *backlog) hidesEvents() bool { return b.isLate || b.hasOverflowed }
