package blind

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"callboard/internal/smallmap"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Limits of what one call of Report returns for a client. The first message may exceed the bytes.
const (
	maxIDs      = 1000 // in one message
	maxMessages = 64
	maxBytes    = 256 << 10
)

// Tracker follows the blindness of clients' subscriptions. Call Review until it is done after
// each SetRobots, and before Report. Times are on any one clock.
type Tracker struct {
	matcher *subscribe.Matcher
	fleet   *fleet
	changed []string // robots that differ from the previous fleet
	classes map[string]*class
	clients map[uint64]*client
	due     map[uint64]*client // those with a queue
	joining []*member          // that may need another class
	stale   []*class           // that do not describe the fleet
}

type client struct {
	id      uint64
	known   ClientID // see IdentifyConnection; 0: it is never skipped
	members smallmap.Map[string, *member]
	queue   []*member // whose state the client may not know, oldest first
}

// member is one subscription of one client.
type member struct {
	client *client
	sub    *subscribe.Subscription // nil: it has ended
	class  *class
	told   digest
	repeat bool          // the client may believe something other than told
	queued bool          // it is in client.queue
	until  time.Duration // its first report may wait until then
}

// NewTracker returns a tracker for subscriptions that a matcher has compiled.
func NewTracker(m *subscribe.Matcher) *Tracker {
	t := &Tracker{matcher: m, classes: map[string]*class{}, clients: map[uint64]*client{}, due: map[uint64]*client{}}
	t.fleet, _ = new(fleet).next(nil)
	return t
}

// Idle reports whether there is no subscription.
func (t *Tracker) Idle() bool { return len(t.clients) == 0 }

// Put adds or updates a subscription. With repeat, its state is reported even if it is not blind.
func (t *Tracker) Put(now time.Duration, conn uint64, sub *subscribe.Subscription, repeat bool) {
	c := t.clients[conn]
	if c == nil {
		c = &client{id: conn}
		t.clients[conn] = c
	}
	m := smallmap.Get(&c.members, sub.Spec.ID)
	if m == nil {
		m = &member{client: c}
		smallmap.Put(&c.members, sub.Spec.ID, m)
	}
	m.sub, m.repeat, m.until = sub, m.repeat || repeat || m.told != digest{}, now+Allowance
	t.joining = append(t.joining, m)
}

// IdentifyConnection says which client of Robot.Skips a connection has. Call it after Put, and before Review.
func IdentifyConnection(t *Tracker, conn uint64, id ClientID) {
	if c := t.clients[conn]; c != nil {
		c.known = id
	}
}

// Remove ends a subscription.
func (t *Tracker) Remove(conn uint64, id string) {
	c := t.clients[conn]
	if c == nil || !smallmap.Has(&c.members, id) {
		return
	}
	m := smallmap.Get(&c.members, id)
	t.leave(m)
	m.sub = nil
	if smallmap.Delete(&c.members, id); smallmap.Len(&c.members) == 0 {
		delete(t.clients, conn)
		delete(t.due, conn)
	} else if len(c.queue) > 2*smallmap.Len(&c.members) { // a client that does not read gets no Report
		c.queue = slices.DeleteFunc(c.queue, func(m *member) bool { return m.sub == nil })
	}
}

// Disconnect ends all subscriptions of a connection.
func (t *Tracker) Disconnect(conn uint64) {
	if c := t.clients[conn]; c != nil {
		for _, id := range slices.Collect(smallmap.Keys(&c.members)) {
			t.Remove(conn, id)
		}
	}
}

func (t *Tracker) leave(m *member) {
	if c := m.class; c != nil {
		if delete(c.members, m); len(c.members) == 0 {
			delete(t.classes, c.key)
		}
		m.class = nil
	}
}

// SetRobots replaces the robots of the network. The tracker keeps the map.
func (t *Tracker) SetRobots(robots map[string]*Robot) {
	next, changed := t.fleet.next(robots)
	if len(changed) == 0 {
		return
	}
	if !maps.Equal(next.failures, t.fleet.failures) || !maps.Equal(next.skipped, t.fleet.skipped) {
		for _, c := range t.clients {
			skipChanged := next.skipped[c.known] != t.fleet.skipped[c.known]
			for _, m := range smallmap.All(&c.members) {
				if d := m.sub.Digest(); skipChanged || next.failures[d] != t.fleet.failures[d] {
					t.joining = append(t.joining, m)
				}
			}
		}
	}
	t.fleet, t.changed, t.stale = next, changed, slices.Collect(maps.Values(t.classes))
}

// Review does a small part of the pending work, and reports whether all is done.
func (t *Tracker) Review() (done bool) {
	switch {
	case len(t.joining) > 0: // first, so that failing subscriptions have left their classes
		m := t.joining[0]
		if t.joining[0], t.joining = nil, t.joining[1:]; m.sub != nil {
			t.join(m)
		}
	case len(t.stale) > 0:
		c := t.stale[0]
		if t.stale[0], t.stale = nil, t.stale[1:]; len(c.members) > 0 {
			t.review(c)
		}
	default:
		return true
	}
	return false
}

func (t *Tracker) join(m *member) {
	c := &class{key: m.sub.Shape(), sub: m.sub, members: map[*member]struct{}{}}
	if m.sub.OnTicks() {
		c.compared = []string{"*"}
		if probe, problem := t.matcher.NewProbe(m.sub); problem == nil {
			c.compared, c.named = probe.Others()
		}
		c.key += fmt.Sprintf(" %q %q", c.compared, c.named)
	}
	if d := m.sub.Digest(); t.fleet.failures[d] {
		c.key += fmt.Sprint(" ", d)
	}
	if id := m.client.known; t.fleet.skipped[id] {
		c.skipped = id
		c.key += fmt.Sprint(" client ", id)
	}
	t.leave(m)
	if known := t.classes[c.key]; known != nil {
		c = known
	} else {
		if names, ok := m.sub.Candidates(); ok {
			c.candidates = slices.Compact(append([]string{}, sorting.Sorted(slices.Values(names))...))
		}
		t.classes[c.key], t.stale = c, append(t.stale, c)
	}
	m.class, c.members[m] = c, struct{}{}
	t.enqueue(m)
}

func (t *Tracker) review(c *class) {
	if t.fleet.failures[c.sub.Digest()] { // it may have moved to a class of its own
		for m := range c.members {
			c.sub, c.fleet = m.sub, nil
			break
		}
	}
	if old := c.digest; c.fleet == nil || c.affected(t.fleet, t.changed) {
		if c.describe(t.fleet); c.digest != old {
			for m := range c.members {
				t.enqueue(m)
			}
		}
	}
	c.fleet = t.fleet
}

func (t *Tracker) enqueue(m *member) {
	if !m.queued {
		m.queued, m.client.queue = true, append(m.client.queue, m)
		t.due[m.client.id] = m.client
	}
}

// Due lists the connections that may have something to Report.
func (t *Tracker) Due() []uint64 { return sorting.Keys(t.due) }

// Report returns a connection's next messages, which count as sent. incomplete says that some
// robots may not be known yet.
func (t *Tracker) Report(now time.Duration, conn uint64, incomplete bool) (all []*protocol.Blind) {
	c := t.due[conn]
	if c == nil {
		return nil
	}
	open, bytes := map[digest]*protocol.Blind{}, 0
	c.queue = slices.DeleteFunc(c.queue, func(m *member) bool {
		if m.sub == nil || m.told == m.class.digest && !m.repeat {
			m.queued = false
			return true
		}
		if now < m.until && (incomplete && (m.repeat || len(m.class.counts) > 0) || m.class.unsettled) {
			return false
		}
		message := open[m.class.digest]
		if message == nil || len(message.IDs) == maxIDs {
			if len(all) == maxMessages || bytes >= maxBytes {
				return false
			}
			message = &protocol.Blind{Op: protocol.OpBlind}
			message.Causes, _ = m.class.causes(t.fleet)
			all, open[m.class.digest], bytes = append(all, message), message, bytes+size(message.Causes)
		}
		message.IDs, bytes = append(message.IDs, m.sub.Spec.ID), bytes+len(m.sub.Spec.ID)
		m.told, m.repeat, m.queued, m.until = m.class.digest, false, false, 0
		return true
	})
	if len(c.queue) == 0 {
		c.queue = nil
		delete(t.due, conn)
	}
	for _, message := range all {
		slices.Sort(message.IDs)
	}
	return all
}

// size returns about the bytes of causes in a message.
func size(causes []protocol.BlindCause) (n int) {
	for _, c := range causes {
		n += 64 + len(c.Of) + len(c.Message)
		for _, name := range c.Robots {
			n += len(name) + 3
		}
	}
	return n
}

// Summary returns a subscription's blindness, or nil. The caller must not change it.
func (t *Tracker) Summary(conn uint64, id string) *Summary {
	if c := t.clients[conn]; c != nil {
		if m := smallmap.Get(&c.members, id); m != nil && m.class != nil {
			return m.class.summary
		}
	}
	return nil
}

// Counts returns the number of blind subscriptions, and by cause that of their blind robots.
func (t *Tracker) Counts() (subscriptions int, robots map[string]int) {
	robots = map[string]int{}
	for _, c := range t.classes {
		if c.summary != nil {
			subscriptions += len(c.members)
		}
		for cause, n := range c.counts {
			robots[cause] += n * len(c.members)
		}
	}
	return subscriptions, robots
}
