package callboard

import (
	"cmp"
	"math"
	"slices"
	"time"

	"callboard/subscribe/protocol"
)

const (
	clockDrift = 200e-6           // the assumed limit on how much clock rates differ
	keepClock  = 30 * time.Second // how long a reading is preferred to newer ones
)

// brokerClock is a reading of a connection's clock. It is zero until the welcome.
type brokerClock struct {
	seconds  float64
	received time.Time
}

// at returns a lower bound on what the clock showed at a local time.
func (b *brokerClock) at(t time.Time) float64 {
	since := t.Sub(b.received).Seconds()
	return b.seconds + since - math.Abs(since)*clockDrift
}

// observe takes a reading, unless a recent one was delayed less.
func (b *brokerClock) observe(seconds float64, now time.Time) {
	if seconds > 0 && (now.Sub(b.received) > keepClock || seconds > b.at(now)) {
		*b = brokerClock{seconds, now}
	}
}

// date makes a command count from when it was issued, once the clock is known.
func (b *brokerClock) date(command Command, issued time.Time) Command {
	if b.seconds > 0 {
		command.Issued = b.at(issued)
	}
	return command
}

func errExpired(id string) error {
	return &Error{ID: id, Code: protocol.Unavailable, Message: "the command expired while waiting for a broker and was dropped"}
}

// sendCommand sends a command with a key, once the welcome has brought the clock.
// Client.mu is held.
func (a *asked) sendCommand(conn *connection) {
	if !conn.ready {
		conn.deferred = append(conn.deferred, a)
		return
	}
	command := *a.command
	command.ID, command.TTL = a.id, a.deadline.Sub(a.issued).Seconds()
	_ = conn.send(conn.clock.date(command, a.issued)) // check has encoded it before
}

// sendWaiting sends the commands and lists that waited for a welcome, in the order
// issued. mu is held.
func (c *Client) sendWaiting(conn *connection) {
	type waiting struct {
		number uint64
		send   func()
	}
	var all []waiting
	for _, a := range conn.deferred {
		if c.asked[a.key] == a {
			all = append(all, waiting{a.number, func() { a.sendCommand(conn) }})
		}
	}
	for _, r := range c.requests {
		if r.conn == nil {
			all = append(all, waiting{r.number, func() { c.sendRequest(r, time.Since(r.issued)) }})
		}
	}
	conn.ready, conn.deferred = true, nil
	slices.SortFunc(all, func(a, b waiting) int { return cmp.Compare(a.number, b.number) })
	for _, w := range all {
		w.send()
	}
}
