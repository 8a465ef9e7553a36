package clip

import (
	"math"

	"callboard/player"
	"callboard/subscribe/view"
)

// Spans of reading time, in s.
const (
	rounding   = 1e-6
	maxSkew    = 1  // a reading that is further behind the robot's time counts as this far behind
	otherClock = 60 // a device whose first stamp is this far off has a clock of its own
)

// device is one of a robot's devices, and its clock.
type device struct {
	given *player.Device // as the caller passed it
	known *player.Device // with Config.Annotate applied

	stamps view.Stamps
	heard  bool
	offset float64   // s, from its clock to the robot's
	skew   float64   // s, from the latest steady stamp to that reading's time
	latest [2]moment // of its last two readings, newest first; a scan may be tested one reading late
}

// moment is when a reading was taken.
type moment struct {
	stamp, time float64 // s, on the device's clock and on the robot's
	logged      int64   // µs, Unix
}

func (d *device) sending() bool { return d.heard && !d.known.Annotation.Silent }

// place puts a steady stamp on the robot's clock, which shows now, or NaN before the first reading.
func (d *device) place(steady, now float64) float64 {
	switch {
	case math.IsNaN(now):
		return steady
	case !d.heard && math.Abs(steady-now) > otherClock:
		d.offset = now - steady
	}
	return max(steady+d.offset, now-maxSkew)
}

// find returns the moment of one of the last two readings.
func (d *device) find(stamp float64) (moment, bool) {
	for _, m := range d.latest {
		if d.heard && m.stamp == stamp {
			return m, true
		}
	}
	return moment{}, false
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }
