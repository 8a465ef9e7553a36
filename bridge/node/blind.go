package node

import (
	"context"
	"sync"
	"time"

	"callboard/bridge/attach"
	"callboard/bridge/internal/blind"
	"callboard/bridge/metric"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// blindEvery is the time between two reviews of blindness.
const blindEvery = 250 * time.Millisecond

// blindness reports to clients for which robots their subscriptions lack an input. The broker's
// goroutine only notes changes of subscriptions; watchBlindness does the work.
type blindness struct {
	heartbeat, session time.Duration
	wake               chan struct{} // holds one

	editsMu sync.Mutex
	edits   map[*conn]*blindEdits

	mu      sync.Mutex // never held while waiting for the broker's goroutine
	tracker *blind.Tracker
}

// blindEdits are the changes of one connection that the tracker has not seen.
type blindEdits struct {
	gone   bool
	client blind.ClientID // 0: no subscription was added
	subs   map[string]blindEdit
}

// blindEdit is the newest form of a subscription.
type blindEdit struct {
	program *subscribe.Subscription // nil: it has ended
	repeat  bool                    // see blind.Tracker.Put
}

func (b *blindness) init(m *subscribe.Matcher, broker *overlay.Broker) {
	heartbeat, session := broker.Periods()
	b.heartbeat, b.session = time.Duration(heartbeat)*time.Microsecond, time.Duration(session)*time.Microsecond
	b.wake, b.tracker = make(chan struct{}, 1), blind.NewTracker(m)
}

// edit changes a connection's edits, unless it has ended.
func (b *blindness) edit(c *conn, change func(*blindEdits)) {
	b.editsMu.Lock()
	defer b.editsMu.Unlock()
	if c.gone {
		return
	}
	if b.edits == nil {
		b.edits = map[*conn]*blindEdits{}
	}
	if b.edits[c] == nil {
		b.edits[c] = &blindEdits{subs: map[string]blindEdit{}}
	}
	change(b.edits[c])
	c.gone = b.edits[c].gone
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// accept notes a subscription that the state machine has taken. It is tracked once the
// client has its subscribed.
func (c *conn) accept(program *subscribe.Subscription, repeat bool) {
	if c.grant.Robots == nil || len(c.grant.Robots) > 0 { // an empty Allowed would mean all
		id := program.Spec.ID
		c.accepted.Put(id, blindEdit{program, repeat || c.accepted.Get(id).repeat})
	}
}

// noteSent follows a connection's state by a message that it has been sent.
func (n *Node) noteSent(c *conn, message any) {
	switch m := message.(type) {
	case *protocol.Welcome:
		c.welcomed = true
	case *protocol.Subscribed:
		if edit, ok := c.accepted.Lookup(m.ID); ok {
			c.accepted.Delete(m.ID)
			n.blindness.edit(c, func(e *blindEdits) {
				edit.repeat = edit.repeat || e.subs[m.ID].repeat
				e.subs[m.ID] = edit
				e.client = blind.IDOf(n.broker.ClientAt(c.id))
			})
		}
	case *protocol.Error:
		if _, ok := n.broker.Subscription(c.id, m.ID); !ok && m.ID != "" {
			n.untrack(c, m.ID)
		}
	}
}

func (n *Node) untrack(c *conn, id string) {
	c.accepted.Delete(id)
	n.blindness.edit(c, func(e *blindEdits) { e.subs[id] = blindEdit{} })
}

// watchBlindness reports blindness until ctx ends.
func (n *Node) watchBlindness(ctx context.Context) {
	b, started := &n.blindness, time.Now()
	var robots network
	defer robots.stop()
	for {
		if b.apply(time.Since(started)) {
			robots.stop()
			b.locked(func() { b.tracker = blind.NewTracker(n.config.Matcher) })
			select {
			case <-b.wake:
				continue
			case <-ctx.Done():
				return
			}
		}
		began := time.Now()
		all, incomplete := n.survey(ctx, &robots)
		if all != nil {
			b.locked(func() { b.tracker.SetRobots(all) })
		}
		for done := false; !done && ctx.Err() == nil; giveWay() {
			b.locked(func() { done = b.tracker.Review() })
		}
		if ctx.Err() != nil {
			return
		}
		now := time.Since(started)
		if incomplete && n.busyWithin(busyHeartbeats) {
			now = 0 // first reports wait beyond their allowance: unknown robots would count as away
		}
		n.reportBlindness(now, incomplete || n.peers.IsLinked() && now < blind.Allowance)  // links take time
		if !peers.Pause(ctx, min(max(blindEvery, 4*time.Since(began)), blind.Allowance)) { // a large fleet leaves CPU time for readings
			return
		}
	}
}

func (b *blindness) locked(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
}

// apply gives the edits to the tracker, and reports whether no subscription is left.
func (b *blindness) apply(now time.Duration) (idle bool) {
	b.editsMu.Lock()
	edits := b.edits
	b.edits = nil
	b.editsMu.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()
	for c, e := range edits {
		if e.gone {
			b.tracker.Disconnect(uint64(c.id))
			continue
		}
		for id, edit := range e.subs {
			if edit.program == nil {
				b.tracker.Remove(uint64(c.id), id)
			} else {
				b.tracker.Put(now, uint64(c.id), edit.program, edit.repeat)
			}
		}
		if e.client != 0 {
			blind.IdentifyConnection(b.tracker, uint64(c.id), e.client)
		}
	}
	return b.tracker.Idle()
}

// reportBlindness sends what is due to the connections that keep up.
func (n *Node) reportBlindness(now time.Duration, incomplete bool) {
	b := &n.blindness
	var due []uint64
	b.locked(func() { due = b.tracker.Due() })
	for _, id := range due {
		c := n.conns.find(overlay.Conn(id))
		if c == nil {
			continue
		}
		if paced, ok := c.out.(attach.PacedOutbox); ok && !paced.Roomy() {
			continue
		}
		var messages []*protocol.Blind
		b.locked(func() { messages = b.tracker.Report(now, id, incomplete) })
		for _, m := range messages {
			c.out.Send(m)
		}
	}
}

// summary returns a subscription's blindness for lists, or nil.
func (b *blindness) summary(c overlay.ClientInfo, id string) (s *BlindSummary) {
	if c.Attached {
		b.locked(func() { s = b.tracker.Summary(uint64(c.Conn), id) })
	}
	return s
}

var (
	blindSubscriptions = metric.NewFamily("callboard_blind_subscriptions", "Subscriptions of connected clients that lack an input of at least one robot.")
	blindRobots        = metric.NewFamily("callboard_blind_robots", "Robots that lack an input, counted once for each such subscription, by cause.", "cause")
	blindCauses        = []condition.Cause{condition.Away, condition.Failed, condition.NoDevice, condition.NoPose, condition.NoReading, condition.OtherRobot, condition.Silent}
)

func (b *blindness) figures(to *metric.Scrape) {
	b.mu.Lock()
	defer b.mu.Unlock()
	subscriptions, robots := b.tracker.Counts()
	to.Give(blindSubscriptions, float64(subscriptions))
	for _, cause := range blindCauses {
		to.Give(blindRobots, float64(robots[string(cause)]), string(cause))
	}
}
