package judge

import (
	"slices"

	"callboard/subscribe/view"
)

// A device is silent after silentPeriods of its periods, and at least minSilence s. Until
// it has a period, that is firstSilence s.
const (
	silentPeriods = 3
	minSilence    = 0.5
	firstSilence  = 3
)

// rhythm follows when one device reports. Times are in s on the robot's clock.
type rhythm struct {
	kind         view.Kind
	interf, name string
	base         bool // it is the robot's base; only a Monitor sets this
	last         float64
	gaps         [8]float64 // the latest; a ring
	count        int
	limit        float64 // the longest gap that is not silence
}

// beat takes a reading.
func (d *rhythm) beat(time float64) {
	gap := time - d.last
	if d.last = max(d.last, time); gap <= 0 {
		return
	}
	slot := &d.gaps[d.count%len(d.gaps)]
	steady := d.count >= len(d.gaps) && gap < 1.01**slot && *slot < 1.01*gap
	if *slot, d.count = gap, d.count+1; steady {
		return
	}
	sorted := d.gaps
	recent := sorted[:min(d.count, len(sorted))]
	slices.Sort(recent)
	d.limit = max(minSilence, silentPeriods*recent[3*(len(recent)-1)/4]) // neither a burst nor one silence is the period
}

// deadline returns when the device becomes silent, unless it reports again.
func (d *rhythm) deadline() float64 { return d.last + d.limit }
