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

// note takes the stamp of a device's reading, and reports whether the clock was reset.
func (r *Robot) note(v *device, stamp float64) (reset bool) {
	before, first := v.stamps.highest, !v.stamps.begun
	time, reset := v.stamps.Take(stamp)
	if v.time, v.slip = stamp, 0; time > stamp {
		v.slip = time - stamp
	}
	if lead := time - r.clock; !first && !reset && v.offset == 0 && lead >= -maxLag && lead <= math.MaxFloat64 && r.hasClock {
		if lead > 0 { // the usual case: the clocks agree
			r.clock = time
		}
		return false
	}
	if reset {
		r.reset(v, Reset{v.name, before, stamp})
	}
	step := time - before
	if first = first || reset; first || !(step <= maxLag) {
		step = 0
	}
	r.align(v, time, step, first)
	return reset
}

// reset forgets the clocks of the other devices. They have run back too, and that is the same reset.
func (r *Robot) reset(v *device, how Reset) {
	if r.onReset != nil {
		r.onReset(how)
	}
	for _, o := range r.sorted {
		if o.offset = 0; o != v {
			o.stamps = Stamps{}
		}
	}
	r.hasClock = false
}

// align puts a device's steady time, which has just advanced by step, on the robot's clock.
func (r *Robot) align(v *device, time, step float64, first bool) {
	switch lead := time + v.offset - r.clock; {
	case math.IsNaN(time) || math.IsInf(time, 0):
		return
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
