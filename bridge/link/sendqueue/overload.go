package sendqueue

import (
	"slices"
	"time"

	"callboard/bridge/overlay/api"
)

// maxCallWait is how long a long call or answer may wait. Whoever asked has given up by then,
// and a client that keeps asking would pile them up.
const maxCallWait = 30 * time.Second

// CanShed reports whether a queue limits the memory of such messages by dropping or replacing them.
func CanShed(message api.Message) bool {
	switch m := message.(type) {
	case *api.NotifyMessage, *api.ReplayMessage:
		return true
	case *api.RoutedMessage:
		_, isSnapshot := m.Body.(*api.Recalled)
		return isSnapshot
	}
	return false
}

// dropExpired removes the long calls and answers of a lane that have waited too long.
func (l *lane) dropExpired(now time.Duration) {
	l.dropWaiting(func(e *entry) bool { return now-e.addedAt > maxCallWait })
}

// dropSnapshots removes a lane's waiting snapshots of a key, which a newer one outdates.
func (l *lane) dropSnapshots(key api.Key) {
	l.dropWaiting(func(e *entry) bool {
		return e.size > longBytes && snapshotOf(e.message).Asked.Key == key
	})
}

// dropItems removes the waiting items of a key whose client has moved to its source. If the client
// returns, the source sends them again, and the stale ones would hold those up.
func (l *lane) dropItems(key api.Key) {
	if l.lengthThroughLastGone() > 0 { // the source may have forgotten them
		return
	}
	l.dropWaiting(func(e *entry) bool { return e.message == nil && e.key == key })
}

// snapshotOf returns the body of a message in a lane of snapshots.
func snapshotOf(m api.Message) *api.Recalled {
	return m.(*api.RoutedMessage).Body.(*api.Recalled)
}

// dropWaiting removes the entries that pass a test, unless they are being sent.
func (l *lane) dropWaiting(drops func(*entry) bool) {
	l.entries = slices.DeleteFunc(l.entries, func(e *entry) bool {
		if e.transfer != nil || !drops(e) {
			return false
		}
		l.usage.remove(e)
		l.leaveSlot(e)
		e.lane = nil
		return true
	})
}

// shed keeps the queue within its memory. It drops the later half of the longest backlogs.
// Their sources retain all that is not acknowledged, so the edges can ask for it again.
func (q *Queue) shed() {
	for q.config.MaxBytes > 0 && q.usage.bytes > q.config.MaxBytes {
		if !q.shortenBacklog() {
			return
		}
	}
}

// shortenBacklog cuts the longest sequence that can be cut, and reports whether that has helped.
func (q *Queue) shortenBacklog() bool {
	lanes := q.regularLanes()
	slices.SortStableFunc(lanes, func(a, b *lane) int { return len(b.entries) - len(a.entries) })
	for _, l := range lanes {
		if l.id.kind != sequence {
			continue
		}
		if l.dropLaterHalf() || q.usage.bytes <= q.config.MaxBytes {
			return true
		}
	}
	return false
}

// dropLaterHalf replaces notifications by the number of the last one, and reports whether
// that has made the lane shorter. Those before a GoneMessage stay: their edge could not ask again.
func (l *lane) dropLaterHalf() bool {
	before := len(l.entries)
	kept := l.lengthThroughLastGone()
	heads := headsOfEntries(l.entries[kept:])
	kept += (before - kept + 1) / 2
	seen := 0
	l.dropWaiting(func(e *entry) bool {
		seen++
		return seen > kept && e.slot == nil && headOf(e).Last > 0
	})
	if len(l.entries) == before {
		return false
	}
	for _, head := range heads {
		l.push(&entry{message: &head, size: headerBytes})
	}
	return len(l.entries) < before
}

// lengthThroughLastGone returns the number of entries up to the last GoneMessage, or 0.
func (l *lane) lengthThroughLastGone() int {
	for i, e := range slices.Backward(l.entries) {
		if _, isGone := e.message.(*api.GoneMessage); isGone {
			return i + 1
		}
	}
	return 0
}
