package waits

import (
	"time"

	"callboard/subscribe"
)

// clock counts a wait's time by looks at one robot's clock, and knows whether the wait's timer can be trusted.
type clock struct {
	Robot   string   `json:"robot,omitempty"`
	Elapsed float64  `json:"elapsed,omitempty"` // s
	Time    *float64 `json:"time,omitempty"`    // s, at the last look; nil: it was not known
	Trial   uint32   `json:"trial,omitempty"`

	HasLooked bool `json:"looked,omitempty"`
	// MayBeEarly says that the timer has begun at an old reading, and MayBeLate that it has stopped or begun again.
	MayBeEarly bool `json:"early,omitempty"`
	MayBeLate  bool `json:"late,omitempty"`
	HasRung    bool `json:"rung,omitempty"`   // the timer of Robot has become true
	HasPassed  bool `json:"passed,omitempty"` // a source has been marked
}

// count adds the advance of the robot's clock since the last look, or else some real time.
func (c *clock) count(look subscribe.RobotClock, real time.Duration) {
	if !c.HasLooked {
		c.MayBeEarly = look.IsSparse
		c.HasLooked = true
	}
	hasRestarted := c.Time != nil && (look.Time < *c.Time || look.Trial != c.Trial)
	c.MayBeLate = c.MayBeLate || c.MayBeEarly || hasRestarted || !look.IsKnown
	if !look.IsKnown {
		c.Elapsed += real.Seconds()
		c.Time = nil
		return
	}
	if c.Time != nil {
		c.Elapsed += max(0, look.Time-*c.Time)
	}
	c.Time = &look.Time
	c.Trial = look.Trial
}

// follow counts by another robot from now on. Its timer has begun at an unknown time.
func (c *clock) follow(robot string) {
	c.MayBeEarly = c.Robot != "" && c.Robot != robot
	c.MayBeLate = c.MayBeLate || c.MayBeEarly
	c.HasLooked = c.HasLooked && c.MayBeEarly
	c.Robot = robot
	c.Time = nil
}

// hasReached reports whether the counted time has reached some seconds.
func (c *clock) hasReached(seconds float64) bool {
	const slack = 1e-6 // s, since times are rounded sums
	return c.Elapsed >= seconds-slack
}

// isRung reports whether a timer that can be trusted has become true. It is in order with the matches.
func (c *clock) isRung() bool { return c.HasRung && c.HasLooked && !c.MayBeEarly }

// pace relates the counted time to real time.
type pace struct {
	countedUntil time.Time
	rate         float64 // of the robot's time to real time
}

// count adds the time up to a look. A known time is that of the question, which a link delays as much as a subscription.
// It requires w.mu.
func (w *wait) count(look subscribe.RobotClock, askedAt time.Time) {
	clock := &w.cursor.Clock
	before := *clock
	until := askedAt
	if !look.IsKnown {
		until = time.Now()
	}
	span := until.Sub(w.pace.countedUntil)
	clock.count(look, span)
	w.pace.countedUntil = until
	isFirst := look.IsKnown && before.Time == nil
	if !isFirst && span >= leastClockInterval {
		w.pace.rate = (clock.Elapsed - before.Elapsed) / span.Seconds()
	}
}

// realDeadline returns when the timeout is due, if the wait is counting real time. It requires w.mu.
func (w *wait) realDeadline() (due time.Time, found bool) {
	clock := &w.cursor.Clock
	if w.spec.Timeout == nil || !clock.HasLooked || clock.Time != nil || clock.hasReached(*w.spec.Timeout) {
		return due, false
	}
	left := min(*w.spec.Timeout-clock.Elapsed, time.Hour.Seconds())
	return w.pace.countedUntil.Add(time.Duration(left*float64(time.Second)) + time.Microsecond), true
}

// mayHavePassed reports whether the timeout is about due, so that another robot's deadline can be trusted.
// That is early if the robot catches up on a backlog, or is in a faster world. It requires w.mu.
func (w *wait) mayHavePassed(now time.Time) bool {
	const tolerance = 0.25 // s of real time
	sinceLook := now.Sub(w.pace.countedUntil).Seconds() + tolerance
	return w.cursor.Clock.HasPassed || w.cursor.Clock.hasReached(*w.spec.Timeout-w.pace.rate*sinceLook)
}
