package callboard

import (
	"math"
	"time"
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
