package view

import (
	"callboard/player"
	"callboard/subscribe/input"
)

// Inputs returns the record of the devices' clocks, periods and delays.
func (r *Robot) Inputs() *input.Record { return &r.inputs }

// InputKinds yields the input of each device that can give readings, with their kind.
func (r *Robot) InputKinds(yield func(*input.Input, Kind) bool) {
	for _, v := range r.sorted {
		if v.usable && !yield(v.input, v.kind) {
			return
		}
	}
}

// SetArrival sets the time in s at which the next messages arrived; 0 if unknown.
func (r *Robot) SetArrival(time float64) { r.arrived = time }

// note takes the times of a device's reading, and reports whether the clock was reset.
func (r *Robot) note(v *device, stamp, arrived float64) (reset bool) {
	steady, reset := r.inputs.Take(v.input, stamp, arrived)
	v.time = stamp
	v.slip = 0
	if steady > stamp {
		v.slip = steady - stamp
	}
	if v.kind == KindPosition && v == r.byKind[KindPosition][r.base] {
		r.inputs.CompareWith(v.input)
	}
	return reset
}

// Restamp gives a device's latest reading another time, in s.
func (r *Robot) Restamp(a player.Addr, time float64) {
	if v := r.devices.get(a); v != nil {
		v.time = time
		v.slip = 0
	}
}

// Clock returns the robot's time in s: that of its latest reading, on one clock for all
// devices. It reports false before the first reading.
func (r *Robot) Clock() (float64, bool) { return r.inputs.Clock() }

// Offset returns the seconds that put a device's times on the robot's clock.
func (r *Robot) Offset(a player.Addr) float64 {
	key := tableKey(a)
	if i := r.sortedFrom(uint64(key)); i < len(r.sorted) && tableKey(r.sorted[i].dev.Addr) == key {
		return r.sorted[i].offset()
	}
	return 0
}

// offset is 0 for a delayed copy of a device, whose times are those of ticks.
func (v *device) offset() float64 {
	if v.input == nil {
		return 0
	}
	return v.input.Offset()
}

// Lead returns the seconds by which a device's clock is ahead of the base's.
func (r *Robot) Lead(a player.Addr) float64 { return r.devices.get(a).input.Lead() }
