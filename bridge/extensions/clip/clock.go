package clip

import (
	"math"

	"callboard/player"
	"callboard/subscribe/input"
)

// Spans of reading time, in s.
const (
	rounding = 1e-6
	maxSkew  = input.MaxLag // no reading is further behind the robot's time
)

// device is one of a robot's devices, and its clock.
type device struct {
	given *player.Device // as the caller passed it
	known *player.Device // with Config.Annotate applied

	input  *input.Input
	heard  bool
	skew   float64   // s, from the latest steady stamp to that reading's time
	latest [2]moment // of its last two readings, newest first; a scan may be tested one reading late
}

// moment is when a reading was taken.
type moment struct {
	stamp, time float64 // s, on the device's clock and on the robot's
	logged      int64   // µs, Unix
}

func (d *device) sending() bool { return d.heard && !d.known.Annotation.Silent }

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
