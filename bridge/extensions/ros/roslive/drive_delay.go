package roslive

import "time"

const (
	clockDrift     = 1e-3                   // the share by which two clocks may differ in rate
	leastJump      = 250 * time.Millisecond // smaller changes of a delay are jitter
	clockStepAfter = 5 * time.Second        // a jump that lasts this long is a step of a clock
)

// delayGauge measures how much later than usual messages arrive. The least difference between
// two clocks counts as their offset. A delay that jumps and then stays may be a step of a clock.
// One that grows gradually, but faster than clockDrift, never is: a full queue causes that.
type delayGauge struct {
	least     time.Duration
	delay     time.Duration // of the latest message
	updatedAt time.Time     // zero: least is unknown
	jump      delayJump     // zero: the delay has not jumped, or has changed since
}

// delayJump is a rise of the delay from one message to the next.
type delayJump struct {
	from, to time.Duration
	at       time.Time
	reversed bool // the messages' time ran backward, which no queue causes
}

// measure takes the difference between a message's arrival and its time, and sets its delay.
func (g *delayGauge) measure(now time.Time, difference time.Duration) {
	elapsed := now.Sub(g.updatedAt)
	if g.updatedAt.IsZero() {
		g.least = difference
	} else {
		g.least = min(difference, g.least+time.Duration(clockDrift*float64(elapsed)))
	}
	g.updatedAt = now
	previous := g.delay
	g.delay = difference - g.least
	if rise := g.delay - previous; rise >= leastJump {
		g.jump = delayJump{from: previous, to: g.delay, at: now, reversed: rise > elapsed}
	} else if (g.delay - g.jump.to).Abs() >= leastJump {
		g.jump = delayJump{}
	}
}

// jumpHasLasted reports whether the delay jumped clockStepAfter ago, and has stayed since.
func (g *delayGauge) jumpHasLasted() bool {
	return !g.jump.at.IsZero() && g.updatedAt.Sub(g.jump.at) > clockStepAfter
}

// adoptJump makes the jump, if there is one, part of the offset. An earlier delay remains.
func (g *delayGauge) adoptJump() {
	step := min(g.jump.to-g.jump.from, g.delay)
	g.least += step
	g.delay -= step
	g.jump = delayJump{}
}
