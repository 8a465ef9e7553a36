package replay

import (
	"math"

	"callboard/bridge/recording"
)

// leapSeconds is what a leap of the clock beyond defaultGap counts for. It outlasts most timeouts.
const leapSeconds = 60

// stepClock divides the messages of a recording into steps, and follows each robot's time.
type stepClock struct {
	clocks  clocks
	offsets map[string]float64 // see recording.Survey.ClockOffsets
	robots  map[string]*robotClock

	latest   *Step   // nil before the first
	previous float64 // At of the step before it
	line     float64 // s, of latest on the time line of clocks

	hasUntimed bool // a message has shown no time
}

type robotClock struct {
	time float64 // s, as of the message that was taken last; NaN before the first

	hasArrived   bool
	usesRecorded bool    // its recorded arrival times are on the clock of its stamps
	recorded     float64 // s, the latest of those; 0: unknown
	scale        float64 // s, the latest recorded arrival time or else robot's time that has moved arrival
	arrival      float64 // s; see Stepper.Arrival
	arrivedAt    float64 // Step.At, when arrival last moved
}

func newStepClock(survey *recording.Survey) *stepClock {
	return &stepClock{clocks: clocks{gap: defaultGap.Seconds()}, offsets: survey.ClockOffsets, robots: map[string]*robotClock{}}
}

func (c *stepClock) robot(name string) *robotClock {
	if c.robots[name] == nil {
		c.robots[name] = &robotClock{time: math.NaN()}
	}
	return c.robots[name]
}

// take returns the step that a message begins, or nil. Only one that moves its robot's clock can begin a step.
func (c *stepClock) take(rec *recording.Record, showsTime bool) *Step {
	if stamp := rec.Header.Timestamp; !showsTime || math.IsNaN(stamp) || math.IsInf(stamp, 0) {
		c.hasUntimed = true
		return nil
	}
	robot := c.robot(rec.Robot)
	now := c.clocks.robotTime(rec)
	hasMoved := now != robot.time
	robot.time = now
	line := c.clocks.place(rec.Robot, now-c.offsets[rec.Robot])
	switch {
	case c.latest == nil && c.hasUntimed: // those messages have begun the first step
		c.latest = &Step{Stamp: now}
		c.line = line
		return nil
	case c.latest == nil:
		c.latest = &Step{Stamp: now}
	case hasMoved && now != c.latest.Stamp:
		c.previous = c.latest.At
		c.latest = &Step{At: c.latest.At + elapsed(c.line, line), Stamp: now}
	default:
		return nil
	}
	c.line = line
	return c.latest
}

// elapsed returns the seconds that count between two times of a clock.
func elapsed(from, to float64) float64 {
	if to-from > defaultGap.Seconds() {
		return leapSeconds
	}
	return max(0, to-from)
}

// noteArrival takes the message that was taken last, as it is played in the step at a time. As in a
// query, recorded arrival times count only if they are near the stamps.
func (c *stepClock) noteArrival(rec *recording.Record, at float64) {
	robot := c.robot(rec.Robot)
	if !rec.Logged.IsZero() {
		robot.recorded = float64(rec.Logged.UnixMicro()) / 1e6
	}
	if math.IsNaN(robot.time) {
		return
	}
	if !robot.hasArrived {
		robot.usesRecorded = !rec.Logged.IsZero() && math.Abs(robot.recorded-robot.time) <= apart
	}
	scale := robot.time
	if robot.usesRecorded {
		scale = robot.recorded
	}
	switch {
	case !robot.hasArrived:
		robot.hasArrived = true
		robot.arrival = at
	case scale > robot.scale:
		robot.arrival += elapsed(robot.scale, scale)
	case scale > robot.scale-jump:
		return
	default: // the clock was set back
		robot.arrival += at - robot.arrivedAt
	}
	robot.scale = scale
	robot.arrivedAt = at
}

// arrival is Stepper.Arrival in the step at a time.
func (c *stepClock) arrival(name string, at float64) (arrival, recorded float64) {
	robot := c.robots[name]
	if robot == nil {
		return at, 0
	}
	return robot.arrival + at - robot.arrivedAt, robot.recorded
}
