package recording

import (
	"math"
	"time"
)

// sameClock is how far apart, in s, the clocks of two worlds may be and still count as one.
const sameClock = 1.0

// worldClock is the clock of one world. Its timestamps less offset are on the run's timeline.
type worldClock struct{ offset, first float64 }

// worldClocks aligns each world with the others at its first message.
type worldClocks struct {
	byWorld map[string]*worldClock
	byRobot map[string]*worldClock // of its first world
	now     float64                // s on the timeline
	logged  time.Time              // of the latest message
}

func (c *worldClocks) add(rec *Record) {
	stamp := rec.Header.Timestamp
	if math.IsNaN(stamp) || math.IsInf(stamp, 0) {
		return
	}
	clock := c.byRobot[rec.Robot]
	if clock == nil {
		clock = c.clockOf(rec)
		c.byRobot[rec.Robot] = clock
	}
	clock.first = min(clock.first, stamp)
	c.now = max(c.now, stamp-clock.offset)
	c.logged = rec.Logged
}

// clockOf returns the clock of a message's world, and adds it if it is new.
func (c *worldClocks) clockOf(rec *Record) *worldClock {
	if clock := c.byWorld[rec.World]; clock != nil {
		return clock
	}
	stamp := rec.Header.Timestamp
	if c.byWorld == nil {
		c.byWorld = map[string]*worldClock{}
		c.byRobot = map[string]*worldClock{}
		c.now = stamp
	}
	expected := c.now
	if !c.logged.IsZero() && rec.Logged.After(c.logged) {
		expected += rec.Logged.Sub(c.logged).Seconds()
	}
	clock := &worldClock{first: stamp}
	if math.Abs(stamp-expected) > sameClock {
		clock.offset = stamp - expected
	}
	c.byWorld[rec.World] = clock
	return clock
}

// lead returns by how many seconds the aligned clocks start after first.
func (c *worldClocks) lead(first float64) float64 {
	start := math.Inf(1)
	for _, clock := range c.byWorld {
		start = min(start, clock.first-clock.offset)
	}
	return start - first
}

// apply stores the alignment in a survey of several worlds.
func (c *worldClocks) apply(s *Survey) {
	if len(c.byWorld) < 2 {
		return
	}
	lead := c.lead(s.First)
	if math.IsNaN(lead) || math.IsInf(lead, 0) {
		return
	}
	s.Skew = s.Last - (c.now - lead)
	s.ClockOffsets = map[string]float64{}
	for robot, clock := range c.byRobot {
		s.ClockOffsets[robot] = clock.offset + lead
	}
}
