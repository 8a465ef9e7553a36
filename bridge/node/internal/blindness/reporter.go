// Package blindness collects what the robots of all brokers supply, and reports to clients which
// inputs their subscriptions lack. The rules are in bridge/robots/blind.
package blindness

import (
	"context"
	"runtime"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/blind"
	"callboard/internal/deadline"
	"callboard/internal/metric"
	"callboard/internal/smallmap"
	"callboard/internal/wake"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// blindEvery is the time between two reviews of blindness.
const blindEvery = 250 * time.Millisecond

// Config is what a Reporter needs.
type Config struct {
	Network            *peers.Network
	Matcher            *subscribe.Matcher
	Heartbeat, Session time.Duration // the overlay's periods

	Outbox     func(api.Conn) clientapi.Outbox // nil if the connection has ended
	BusyWithin func(heartbeats int64) bool     // the broker had a backlog
}

// Reporter reports to clients for which robots their subscriptions lack an input. The broker's
// goroutine only notes changes of subscriptions; Run does the work.
type Reporter struct {
	Config
	wake chan struct{} // holds one

	editsMu sync.Mutex
	edits   map[*Client]*blindEdits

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

// Client is a connection's state in a Reporter.
type Client struct {
	Conn api.Conn

	accepted smallmap.Map[string, blindEdit] // subscriptions that await their subscribed; of the broker's goroutine
	gone     bool                            // it has ended; under Reporter.editsMu
}

// NewReporter returns a Reporter without subscriptions.
func NewReporter(c Config) *Reporter {
	return &Reporter{Config: c, wake: make(chan struct{}, 1), tracker: blind.NewTracker(c.Matcher)}
}

// edit changes a connection's edits, unless it has ended.
func (b *Reporter) edit(c *Client, change func(*blindEdits)) {
	b.editsMu.Lock()
	defer b.editsMu.Unlock()
	if c.gone {
		return
	}
	if b.edits == nil {
		b.edits = map[*Client]*blindEdits{}
	}
	if b.edits[c] == nil {
		b.edits[c] = &blindEdits{subs: map[string]blindEdit{}}
	}
	change(b.edits[c])
	c.gone = b.edits[c].gone
	wake.Signal(b.wake)
}

// Accept notes a subscription that the state machine has taken. It is tracked once the
// client has its subscribed.
func (c *Client) Accept(program *subscribe.Subscription, repeat bool) {
	id := program.Spec.ID
	smallmap.Put(&c.accepted, id, blindEdit{program, repeat || smallmap.Get(&c.accepted, id).repeat})
}

// Track follows the subscribed of an accepted subscription. name is the client's name in the overlay.
func (b *Reporter) Track(c *Client, id, name string) {
	edit, ok := smallmap.Lookup(&c.accepted, id)
	if !ok {
		return
	}
	smallmap.Delete(&c.accepted, id)
	b.edit(c, func(e *blindEdits) {
		edit.repeat = edit.repeat || e.subs[id].repeat
		e.subs[id] = edit
		e.client = blind.IDOf(name)
	})
}

// Disconnect ends all subscriptions of a connection.
func (b *Reporter) Disconnect(c *Client) {
	b.edit(c, func(e *blindEdits) { e.gone = true })
}

// Untrack ends a subscription.
func (b *Reporter) Untrack(c *Client, id string) {
	smallmap.Delete(&c.accepted, id)
	b.edit(c, func(e *blindEdits) { e.subs[id] = blindEdit{} })
}

// Run reports blindness until ctx ends.
func (b *Reporter) Run(ctx context.Context, supplies *Supplies) {
	started := time.Now()
	var robots network
	defer robots.stop()
	for {
		if b.apply(time.Since(started)) {
			robots.stop()
			b.locked(func() { b.tracker = blind.NewTracker(b.Matcher) })
			select {
			case <-b.wake:
				continue
			case <-ctx.Done():
				return
			}
		}
		began := time.Now()
		all, incomplete := b.survey(ctx, supplies, &robots)
		if all != nil {
			b.locked(func() { b.tracker.SetRobots(all) })
		}
		b.review(ctx, began)
		if ctx.Err() != nil {
			return
		}
		now := time.Since(started)
		if incomplete && b.BusyWithin(busyHeartbeats) {
			now = 0 // first reports wait beyond their allowance: unknown robots would count as away
		}
		b.reportBlindness(now, incomplete || b.Network.IsLinked() && now < blind.Allowance)   // links take time
		if !deadline.Pause(ctx, min(max(blindEvery, 4*time.Since(began)), blind.Allowance)) { // a large fleet leaves CPU time for readings
			return
		}
	}
}

// review does the tracker's pending work. It yields to readings only until its reports are due: on a
// busy broker, each yield waits for all sessions, and there is a step for each new subscription.
func (b *Reporter) review(ctx context.Context, began time.Time) {
	for done := false; !done && ctx.Err() == nil; {
		b.locked(func() { done = b.tracker.Review() })
		if time.Since(began) < blindEvery {
			runtime.Gosched()
		}
	}
}

func (b *Reporter) locked(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
}

// apply gives the edits to the tracker, and reports whether no subscription is left.
func (b *Reporter) apply(now time.Duration) (idle bool) {
	b.editsMu.Lock()
	edits := b.edits
	b.edits = nil
	b.editsMu.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()
	for c, e := range edits {
		if e.gone {
			b.tracker.Disconnect(uint64(c.Conn))
			continue
		}
		for id, edit := range e.subs {
			if edit.program == nil {
				b.tracker.Remove(uint64(c.Conn), id)
			} else {
				b.tracker.Put(now, uint64(c.Conn), edit.program, edit.repeat)
			}
		}
		if e.client != 0 {
			blind.IdentifyConnection(b.tracker, uint64(c.Conn), e.client)
		}
	}
	return b.tracker.Idle()
}

// reportBlindness sends what is due to the connections that keep up.
func (b *Reporter) reportBlindness(now time.Duration, incomplete bool) {
	var due []uint64
	b.locked(func() { due = b.tracker.Due() })
	for _, id := range due {
		out := b.Outbox(api.Conn(id))
		if out == nil {
			continue
		}
		if paced, ok := out.(clientapi.PacedOutbox); ok && !paced.Roomy() {
			continue
		}
		var messages []*protocol.Blind
		b.locked(func() { messages = b.tracker.Report(now, id, incomplete) })
		for _, m := range messages {
			out.Send(m)
		}
	}
}

// Summary returns a subscription's blindness for lists, or nil.
func (b *Reporter) Summary(c api.ClientInfo, id string) (s *blind.Summary) {
	if c.Attached {
		b.locked(func() { s = b.tracker.Summary(uint64(c.Conn), id) })
	}
	return s
}

var (
	blindSubscriptions = metric.NewFamily("callboard_blind_subscriptions", "Subscriptions of connected clients that lack an input of at least one robot.")
	blindRobots        = metric.NewFamily("callboard_blind_robots", "Robots that lack an input, counted once for each such subscription, by cause.", "cause")
	blindCauses        = []condition.Cause{condition.Away, condition.Failed, condition.NoDevice, condition.NoPose, condition.NoReading, condition.OtherRobot, condition.Resetting, condition.Silent, condition.Stale}
)

// Measure adds the metrics of blindness.
func (b *Reporter) Measure(to *metric.Set) { to.Add(b.figures, blindSubscriptions, blindRobots) }

func (b *Reporter) figures(to *metric.Scrape) {
	b.mu.Lock()
	defer b.mu.Unlock()
	subscriptions, robots := b.tracker.Counts()
	to.Give(blindSubscriptions, float64(subscriptions))
	for _, cause := range blindCauses {
		to.Give(blindRobots, float64(robots[string(cause)]), string(cause))
	}
}
