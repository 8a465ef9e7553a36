package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
	"callboard/subscribe/protocol"
)

// fitLimits evicts waiting notifications until a sequence is within the limits of an inbox.
func (b *step) fitLimits(q *sequence) {
	for q.buf.Count > b.cfg.Inbox.Count || q.buf.Bytes > b.cfg.Inbox.Bytes {
		if !b.evict(q) {
			return
		}
	}
}

// evict gives up one waiting notification (E1). It returns false if there is none.
func (b *step) evict(q *sequence) bool {
	if q.evictsOldest() {
		return b.giveUp(q, api.WhyOverflow)
	}
	return b.evictEvery(q, 0) || b.giveUp(q, api.WhyOverflow)
}

// evictEvery gives up the oldest match of the every subscription that holds the most, provided that it holds
// more than floor bytes.
func (b *step) evictEvery(q *sequence, floor int) bool {
	if q.buf.WaitingShare(b.cfg.Inbox) <= floor {
		return false
	}
	if q.evictsOldest() {
		return q.hasEverySubscription() && b.giveUp(q, api.WhyOverflow)
	}
	i, share := q.buf.HeaviestVictim(b.cfg.Inbox, q.kindOf)
	if share <= floor {
		return false
	}
	b.giveUpAt(q, i, api.WhyOverflow)
	return true
}

// evictsOldest reports whether eviction needs no index: all notifications are of one subscription,
// and the oldest is no state from before its trigger became every.
func (q *sequence) evictsOldest() bool {
	if len(q.members.subs) != 1 || q.members.ends != 0 {
		return false
	}
	i, ok := q.buf.OldestVictim()
	isState := ok && slices.ContainsFunc(q.buf.Items[i].Content.Names, hasState)
	return !isState || !q.hasEverySubscription()
}

// hasEverySubscription reports whether a subscription has the trigger every.
func (q *sequence) hasEverySubscription() bool {
	for _, s := range q.members.subs { // any one: order decides nothing
		if triggersOnEvery(s) {
			return true
		}
	}
	return false
}

func triggersOnEvery(s *sub) bool { return s.Trigger == "" || s.Trigger == protocol.TriggerEvery }

// kindOf is the sequence's buffer.Classifier.
func (q *sequence) kindOf(name *protocol.Matched, revision uint64) buffer.Kind {
	sub := q.live(name.ID, revision)
	switch {
	case sub == nil:
		return buffer.Ended
	case hasState(*name) || !triggersOnEvery(sub):
		return buffer.Event
	case api.KeepsLatest(sub.Subscription):
		return buffer.Latest
	}
	return buffer.Every
}

// giveUp gives up the oldest notification that waits. It returns false if there is none.
func (b *step) giveUp(q *sequence, why api.Why) bool {
	i, ok := q.buf.OldestVictim()
	if ok {
		b.giveUpAt(q, i, why)
	}
	return ok
}

// giveUpAt makes the waiting notification at index i part of a gap, or skips it if nobody wants it any more.
func (b *step) giveUpAt(q *sequence, i int, why api.Why) {
	if b.alive(q, i) {
		gap, fresh := q.buf.GapAt(i, why)
		b.stats.Evicted[why]++
		b.recordGap(q, gap, fresh)
	} else {
		b.passWaiting(q, i)
	}
	q.buf.Trim()
}

// passWaiting skips a notification that may lie between two gaps (E2).
func (b *step) passWaiting(q *sequence, i int) {
	b.pass(q, i)
	if gap, fresh, ok := q.buf.JoinAround(i); ok {
		b.recordGap(q, gap, fresh)
	}
}
