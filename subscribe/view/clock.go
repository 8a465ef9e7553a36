package view

import (
	"math"
	"slices"

	"callboard/player"
)

// The devices of one robot can stamp their readings with different clocks. Each device has
// an offset that puts its times on the robot's clock. All are 0 while the clocks agree.
const (
	maxLag  = 1  // s; a reading that is further behind the robot's latest is on another clock
	maxLead = 60 // s; so is a device's first reading if it is further ahead
)

// note takes the time of a device's reading, and reports whether that has run backwards.
func (r *Robot) note(v *device, time float64) (back bool) {
	if back = v.hasTime && time < v.time; back {
		for _, o := range r.sorted { // all other clocks have run back too: each is told once
			o.hasTime, o.offset = false, 0
		}
		r.hasClock = false
	}
	first, step := !v.hasTime, time-v.time
	if first || !(step <= maxLag) {
		step = 0
	}
	v.time, v.hasTime = time, true
	switch lead := time + v.offset - r.clock; {
	case math.IsNaN(time) || math.IsInf(time, 0):
		return back
	case !r.hasClock:
		r.clock, r.hasClock = time, true
	case lead < -maxLag, first && lead > maxLead && !r.onlyCustom():
		v.offset = r.clock - time + step // the other clock was read after this device's last reading
	case lead > maxLag && v.offset > 0: // it was late, and has caught up
		v.offset = max(0, r.clock-time)
	}
	if t := time + v.offset; t > r.clock {
		r.clock = t
	}
	return back
}

// onlyCustom reports whether all devices are custom. Their publisher chooses the times, which
// may be any distance apart.
func (r *Robot) onlyCustom() bool {
	return !slices.ContainsFunc(r.sorted, func(v *device) bool { return v.dev.Interf != player.InterfaceCustom })
}

// Clock returns the robot's time in s: that of its latest reading, on one clock for all
// devices. It reports false before the first reading.
func (r *Robot) Clock() (float64, bool) { return r.clock, r.hasClock }

// Offset returns the seconds that put a device's times on the robot's clock.
func (r *Robot) Offset(a player.Addr) float64 {
	for _, v := range r.sorted {
		if v.offset != 0 && v.dev.Interf == a.Interf && v.dev.Index == a.Index {
			return v.offset
		}
	}
	return 0
}
