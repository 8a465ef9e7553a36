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
	HasRung    bool `json:"rung,omitempty"` // the timer of Robot has become true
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
