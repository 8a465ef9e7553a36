package server

import (
	"errors"
	"slices"

	"callboard/player"
)

// eventsPerRound is half of libplayerc's own queue. That queue takes what arrives while the
// program waits for a reply, and discards its oldest messages beyond 512.
const eventsPerRound = 256

var (
	errEventClosed  = errors.New("the program does not have the device open")
	errEventIgnored = errors.New("a replace rule of the program ignores them")
	errEventNoRoom  = errors.New("the program's queue is full")
)

// PublishEvent is Publish for data that a later message does not supersede. No rule replaces
// an event, and readings do not take its room. Up to Config.QueueBytes of events can wait.
//
// done is called once: with nil when the event leaves for the socket, or with the reason why
// it was dropped. It may run before PublishEvent returns, and must not block or call the server.
func (c Client) PublishEvent(dev player.Addr, subtype uint8, time float64, payload any, done func(error)) {
	s := c.conn.server
	sub := c.subscriptionTo(dev)
	if sub == nil {
		s.counters.closed.Add(1)
		done(errEventClosed)
		return
	}
	h := player.Header{Addr: sub.dev.addr, Type: player.Data, Subtype: subtype, Timestamp: time}
	m, err := s.encode(h, payload)
	if err != nil {
		s.badPayload(h, err)
		done(err)
		return
	}
	defer m.release()
	m.annotation = sub.dev.annotation.Load()
	s.counters.published.Add(1)
	c.conn.deliverEvent(sub, m, done)
}

// ReportOverflow adds messages that the driver has lost to the count in the client's next
// SYNCH, which makes it an OVERFLOW. A client in PUSH mode gets no SYNCH.
func (c Client) ReportOverflow(count int) {
	c.conn.mu.Lock()
	defer c.conn.mu.Unlock()
	c.conn.q.drops(max(count, 0))
}

// Disconnect closes the client's connection. It does not wait for its devices to close.
func (c Client) Disconnect() { c.conn.abort() }

// subscriptionTo returns nil unless the client has the device open.
func (c Client) subscriptionTo(dev player.Addr) *subscription {
	d := c.conn.server.device(dev)
	if d == nil {
		return nil
	}
	for _, sub := range d.subscribers() {
		if sub.conn == c.conn {
			return sub
		}
	}
	return nil
}

func (c *conn) deliverEvent(sub *subscription, m *message, done func(error)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	counters := &c.server.counters
	switch {
	case sub.opens == 0 || c.opening == sub || c.over:
		counters.closed.Add(1)
		done(errEventClosed)
	case c.q.rules.of(m.sig) == ignore:
		counters.ignored.Add(1)
		done(errEventIgnored)
	case c.q.events.bytes+len(m.raw) > c.q.maxBytes:
		counters.queueFull.Add(1)
		c.q.drops(1)
		done(errEventNoRoom)
	default:
		c.q.events.push(event{message: m.hold(), after: c.q.taken + uint64(c.q.live), done: done})
		c.signal()
	}
}

type event struct {
	message *message
	after   uint64 // queue.taken once all earlier messages have left
	done    func(error)
}

// eventQueue holds a client's events, oldest first.
type eventQueue struct {
	waiting []event
	bytes   int
	inRound int // sent since the client last asked for a round
}

func (q *eventQueue) push(e event) {
	q.waiting = append(q.waiting, e)
	q.bytes += len(e.message.raw)
}

// pop removes the oldest event. The caller releases its message.
func (q *eventQueue) pop() {
	oldest := q.waiting[0]
	q.waiting[0] = event{}
	q.waiting = q.waiting[1:]
	q.bytes -= len(oldest.message.raw)
	q.inRound++
	oldest.done(nil)
}

// drop removes the events of a device and returns their number.
func (q *eventQueue) drop(device uint32) int {
	before := len(q.waiting)
	q.waiting = slices.DeleteFunc(q.waiting, func(e event) bool {
		if e.message.sig.device() != device {
			return false
		}
		q.bytes -= len(e.message.raw)
		e.message.release()
		e.done(errEventClosed)
		return true
	})
	return before - len(q.waiting)
}

// eventDue reports whether an event precedes the queue's items.
func (q *queue) eventDue() bool {
	if len(q.events.waiting) == 0 || q.pull && !q.requested {
		return false
	}
	if !q.pull {
		return q.live == 0 || q.taken >= q.events.waiting[0].after
	}
	if q.roundEnding() {
		return q.events.inRound < eventsPerRound
	}
	// A round would never end while readings arrive faster than the client takes them.
	endlessRound := q.taken-q.roundStart > 2*uint64(q.limit)
	return !q.hasReadingsForRound() || endlessRound && q.replies == 0
}

// roundEnding reports whether the round has reached its events. No reading follows them.
func (q *queue) roundEnding() bool {
	return q.events.inRound > 0 && q.pull && q.requested
}

// roundCouldEnd reports whether a round has sent all readings, and none of its events.
func (q *queue) roundCouldEnd() bool {
	return q.pull && q.live == 0 && len(q.front) == 0 && !q.roundEnding()
}

// overtakes reports whether m is a reply that must not bring the waiting readings with it.
// They would go into libplayerc's queue, where they could push out the last round's events.
// And libplayerc asks for no round while that queue has readings, so waiting events would starve.
// It would also merge the steps of a replay into one round.
func (q *queue) overtakes(m *message) bool {
	if !m.sig.isReply() || m.isAnnotation {
		return false
	}
	if q.nextStep() != nil {
		return q.waitingReplies() == 0
	}
	hasEvents := q.events.inRound > 0 || len(q.events.waiting) > 0
	readingsWait := q.pull && !q.requested || q.roundEnding()
	return hasEvents && readingsWait && q.waitingReplies() == 0
}
