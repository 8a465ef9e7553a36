package toplayer

import (
	"math"
	"slices"

	"callboard/internal/sorting"
	"callboard/player"
)

const (
	leastTransformTimeout = 1e9 // ns
	timeoutPeriods        = 3
	// AMCL publishes its pose topic only after motion, but before the robot has moved this far, in m.
	maxUpdateStep = 0.5
)

// hasLostLocalizer reports whether the transform or pose topic of a localizer has ended by a reading.
func (p *placement) hasLostLocalizer(reading player.Transform, m moment) bool {
	if p.source != player.SourceLocalize {
		return false
	}
	hasOdometryFrame := len(p.above.up)+len(p.above.down) > 0
	if hasOdometryFrame || p.motion == nil {
		return p.above.has(func(h *history) bool { return h.isOverdue(m) })
	}
	if !p.motion.isOverdue(m) {
		p.unlocated = unlocatedTravel{}
		return false
	}
	return p.unlocated.add(reading) > maxUpdateStep
}

// unlocatedTravel is a robot's motion since its localizer has been overdue.
type unlocatedTravel struct {
	hasBegun bool
	from     player.Transform
	farthest float64 // m
}

func (u *unlocatedTravel) add(reading player.Transform) (farthest float64) {
	if !u.hasBegun {
		u.hasBegun = true
		u.from = reading
	}
	u.farthest = max(u.farthest, math.Hypot(reading.X-u.from.X, reading.Y-u.from.Y))
	return u.farthest
}

// isOverdue reports whether the latest transform before a moment has outlived its timeout. Both
// clocks must show it: a slow localizer has old stamps, and a paused simulation old receive times.
func (h *history) isOverdue(m moment) bool {
	if h.static {
		return false
	}
	samples, stamp := h.lookUp(m)
	next, _ := slices.BinarySearchFunc(samples, stamp+sameInstant, byStamp)
	if next == 0 {
		return false
	}
	latest := samples[next-1]
	age := min(stamp-latest.stamp, m.received-latest.received)
	if age <= leastTransformTimeout {
		return false
	}
	const neighbours = 8
	around := samples[max(0, next-neighbours):min(len(samples), next+neighbours)]
	return age > min(timeoutPeriods*medianGap(around), tfWindow)
}

// medianGap returns the usual time between up to 16 transforms in ns, or 0. A single gap may be an outage.
func medianGap(samples []stamped) int64 {
	gaps := make([]int64, 0, 16)
	for i := 1; i < len(samples); i++ {
		gaps = append(gaps, samples[i].stamp-samples[i-1].stamp)
	}
	if len(gaps) < 2 {
		return 0
	}
	sorting.Sort(gaps)
	return gaps[(len(gaps)-1)/2]
}
