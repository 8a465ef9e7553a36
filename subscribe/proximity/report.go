// Package proximity aligns the poses of a world's robots in reading time. A Stage
// takes their reports and returns a Frame for each tick, which answers spatial queries.
// The package is pure: callers pass in the wall time.
package proximity

import (
	"cmp"
	"math"
	"time"
)

// Config holds the settings of all stages. Durations must not be negative.
type Config struct {
	Tick     time.Duration // reading time between ticks; default 0.1 s
	Stale    time.Duration // age beyond which a pose is left out; default 1 s and Adaptive
	Lateness time.Duration // wall time that a tick waits for a robot; default 0.25 s
	Arrival  bool          // readings count at their arrival time instead of their timestamp
	Reading  bool          // timestamps are taken as they are; default: separate clocks are aligned
	// Adaptive keeps a pose for three of its robot's periods if that is longer than Stale,
	// and a parked robot's for as long as the robot is up.
	Adaptive bool
	// Published are the robots that every world has from the start; default: none.
	Published *Published
}

// WithDefaults returns c with defaults in place of zeros.
func (c Config) WithDefaults() Config {
	c.Tick = max(cmp.Or(c.Tick, 100*time.Millisecond), time.Microsecond)
	c.Adaptive = c.Adaptive || c.Stale == 0
	c.Stale = cmp.Or(c.Stale, time.Second)
	c.Lateness = cmp.Or(c.Lateness, 250*time.Millisecond)
	return c
}

// Floor returns the latest tick at or before t, in µs. Tick must be set.
func (c *Config) Floor(t int64) int64 {
	tick := c.Tick.Microseconds()
	rest := t % tick
	if rest < 0 {
		rest += tick
	}
	return t - rest
}

// ReportKind says what a Report contains.
type ReportKind uint8

// The kinds of reports.
const (
	Moved    ReportKind = iota // a new pose
	Standing                   // the latest pose, read before poses were needed
	Progress                   // Time and Through after a reading that is not a pose
	Expected                   // the robot is up, but has no pose yet
	Gone                       // the robot is away
	Valued                     // Values without a pose, also of a robot that never has one
)

// Report is what a robot contributes to its world's stage.
type Report struct {
	Robot   string     `wire:"1"`
	Kind    ReportKind `wire:"2"`
	Time    int64      `wire:"3"` // µs
	Through int64      `wire:"4"` // µs; ticks up to here need not wait for the robot
	X       float64    `wire:"5"` // m, in the world frame
	Y       float64    `wire:"6"` // m
	Yaw     float64    `wire:"7"` // rad
	Epoch   uint32     `wire:"8"` // counts the robot's restarts and time resets

	Parked   bool  `wire:"9"`  // the robot is at rest, and need not report until it moves
	Removed  bool  `wire:"10"` // with Gone: the robot no longer belongs to the world
	Replayed bool  `wire:"11"` // the report comes from a recording, where it arrived at Time + Lag
	Lag      int64 `wire:"12"` // µs
	Unparked bool  `wire:"13"` // with Progress: the parked robot has been commanded to move
	Arrived  int64 `wire:"-"`  // µs on the clock of the stage's owner; 0: unknown

	Values *Values `wire:"14"` // with Moved or Valued; nil while no fleet function needs them

	Foreign bool   `wire:"15"` // the robot is of another world, and counts only if it is in Config.Published
	Doubt   string `wire:"16"` // with an X of NaN: why the pose is withheld, and the remedy

	Period float64 `wire:"17"` // s, declared for the robot's poses; 0: it is measured

	Delayed bool `wire:"18"` // the pose took over Lateness longer to arrive than the robot's earlier ones

	Resetting bool `wire:"19"` // the pose is from between two trials
}

// maxTime bounds times in µs, so that their sums cannot overflow.
const maxTime = 1 << 60

// Never is earlier than every valid time.
const Never int64 = -2 * maxTime

// Micros converts seconds to whole microseconds. It reports false for NaN and for
// times that are out of range.
func Micros(seconds float64) (int64, bool) {
	if t := math.Round(seconds * 1e6); math.Abs(t) < maxTime {
		return int64(t), true
	}
	return 0, false
}
