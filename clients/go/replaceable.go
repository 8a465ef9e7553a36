package callboard

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"callboard/subscribe/protocol"
)

// latest follows the notifications of one source that a newer one may replace while they wait for
// the program. Client.mu guards it.
type latest struct {
	waiting   map[string]turn // by item.topic
	taken     int             // how many of them the program has taken
	lastOther uint64          // seq of the source's last item that is not replaceable
	isTimed   bool            // releaseWaiting will run
}

// turn is a topic's wait for the program. It continues with each replacement.
type turn struct {
	first, last uint64 // seq
	since       time.Time
	taken       int // latest.taken at that time
}

// isOverdue reports whether the program has had more than a round of other topics. A replacement joins
// the end of the queue, so a slow program would otherwise only ever get the first robots of each step.
func (l *latest) isOverdue(t turn) bool { return l.taken-t.taken > len(l.waiting) }

// noteTaken records that the program has an item.
func (l *latest) noteTaken(it *item) {
	l.taken++
	if l.waiting[it.topic].last == it.seq {
		delete(l.waiting, it.topic)
	}
}

// topicOf names the robot, device and subscriptions of a notification that a newer one may replace.
// Otherwise it returns "". mu is held.
func (c *Client) topicOf(n *Notification) string {
	if c.isStepping() || !c.onlyLatest(n.Subscriptions) {
		return ""
	}
	group := c.groupOf(n)
	if group == "" {
		return ""
	}
	return fmt.Sprintf("%q %q %d %s", n.Robot, n.Interface, n.Index, group)
}

// noteQueued lets a numbered item replace the waiting one of its topic. mu is held.
func (c *Client) noteQueued(it *item) {
	s := it.sequence
	if it.topic == "" {
		s.latest.lastOther = it.seq
		return
	}
	if s.latest.waiting == nil {
		s.latest.waiting = map[string]turn{}
	}
	t, isWaiting := s.latest.waiting[it.topic]
	if !isWaiting || s.latest.isOverdue(t) {
		s.latest.waiting[it.topic] = turn{first: it.seq, last: it.seq, since: it.arrived, taken: s.latest.taken}
		c.releaseAfter(s, c.config.AckDelay)
		return
	}
	replaced := t.last
	t.last = it.seq
	s.latest.waiting[it.topic] = t
	c.removeQueued(s, replaced)
	c.releaseWaiting(s)
}

// removeQueued removes a notification that has been replaced. mu is held.
func (c *Client) removeQueued(s *sequence, seq uint64) {
	c.queue.edit(func(items []item) (removed int) {
		for i := len(items) - 1; i >= 0; i-- {
			if items[i].sequence != s || items[i].seq != seq || items[i].missed != nil {
				continue
			}
			if c.skip(&items[i], items[i+1:]) {
				return i
			}
			return -1
		}
		signal(c.queue.replaced) // it may be on offer in Events
		return -1
	})
}

// withdrawOffer reports whether an item that has left the queue, but not reached the program, has
// been replaced and is now skipped.
func (c *Client) withdrawOffer(it *item) (isSkipped bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if it.topic == "" {
		return false
	}
	if t := it.sequence.latest.waiting[it.topic]; it.seq < t.first || it.seq >= t.last {
		return false
	}
	c.queue.edit(func(items []item) int {
		isSkipped = c.skip(it, items)
		return -1
	})
	return isSkipped
}

// skip counts an item in the Skipped of its source's next one. It fails if that is a gap. mu is held.
func (c *Client) skip(old *item, later []item) bool {
	i := slices.IndexFunc(later, func(it item) bool { return it.sequence == old.sequence })
	if i < 0 {
		return false
	}
	next, isNotification := later[i].event.(*Notification)
	if !isNotification {
		return false
	}
	next.Skipped += old.event.(*Notification).Skipped + 1
	next.Raw, _ = json.Marshal(next.Notify) // it was decoded from JSON
	later[i].revision = slices.Concat(old.revision, later[i].revision)
	if old.first > 0 { // it is unread
		later[i].first = min(later[i].first, old.first)
		c.unread.kept.remove(*old)
	}
	return true
}

// releaseAfter calls releaseWaiting later. mu is held.
func (c *Client) releaseAfter(s *sequence, delay time.Duration) {
	if s.latest.isTimed {
		return
	}
	s.latest.isTimed = true
	time.AfterFunc(delay, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		s.latest.isTimed = false
		c.releaseWaiting(s)
	})
}

// releaseWaiting acknowledges a source's notifications if all are replaceable and one has waited
// for AckDelay, because the broker sends newer ones only then. mu is held.
func (c *Client) releaseWaiting(s *sequence) {
	if len(s.latest.waiting) == 0 || s.latest.lastOther > s.settled() || c.isStepping() {
		return
	}
	remaining := c.config.AckDelay
	now := time.Now()
	for _, t := range s.latest.waiting {
		remaining = min(remaining, c.config.AckDelay-now.Sub(t.since))
		if remaining <= 0 {
			s.released = s.given
			s.unreleased = 0
			if c.conn != nil {
				signal(c.conn.wake)
			}
			return
		}
	}
	c.releaseAfter(s, remaining)
}

// onlyLatest reports whether all subscriptions of a notification keep the
// latest only.
func (c *Client) onlyLatest(all []protocol.Matched) bool {
	return !slices.ContainsFunc(all, func(m protocol.Matched) bool {
		e := c.entries[m.ID]
		return e == nil || e.current.Keep != protocol.KeepLatest
	})
}
