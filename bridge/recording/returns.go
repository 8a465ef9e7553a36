package recording

import (
	"math"
	"slices"
)

const (
	// leastJump is the step of a base, in m, that is a jump if its velocity does not explain it.
	leastJump = 0.25
	// leastReturn is the same for a step that goes most of the way to a start.
	leastReturn = 0.01
	// samePlace is how far apart, in m, two placements may be. A robot can drive for a step before its next reading.
	samePlace = 0.2
	// maxPlaces bounds the starts that are kept of a base.
	maxPlaces = 16
	// simulatorDriver is the driver of a base in Stage and in the built-in simulator.
	simulatorDriver = "stage"
)

// Return is a jump of a robot back to its start, which no reset in the recording explains. It may begin a trial.
type Return struct {
	Robot  string  `json:"robot"`
	World  string  `json:"world"`
	Before float64 `json:"before"` // s, of the last position before the jump
	Time   float64 `json:"time"`   // s, of the first after it
}

// returns finds each Return.
type returns struct {
	bases map[place]*baseTrack
	found []foundReturn
}

type foundReturn struct {
	epochOf
	Return
}

type point struct{ x, y float64 }

func (p point) distanceTo(other point) float64 { return math.Hypot(p.x-other.x, p.y-other.y) }

// baseTrack is a base in its latest epoch.
type baseTrack struct {
	epoch     epochOf
	trial     uint32  // its own mark, which can change after that of its world
	starts    []point // the origin of its odometry, its first position, and those to which it has jumped
	at        point
	stamp     float64 // s
	speed     float64 // m/s
	hasDriven bool    // otherwise a jump, as when its odometry is zeroed, ends no trial
}

func newReturns() *returns { return &returns{bases: map[place]*baseTrack{}} }

// take takes a message.
func (r *returns) take(rec *Record, epoch epochOf) {
	now, isFromBase := odometryOf(rec)
	if !isFromBase || rec.Device.Driver != simulatorDriver {
		return
	}
	trial := rec.Device.Annotation.Trial
	at := point{now.pose[0], now.pose[1]}
	stamp := rec.Header.Timestamp
	base := r.bases[place{rec.Robot, rec.Header.Addr}]
	if base == nil || base.epoch != epoch || base.trial != trial {
		base = &baseTrack{epoch: epoch, trial: trial, starts: []point{{}, at}, at: at, stamp: stamp}
		r.bases[place{rec.Robot, rec.Header.Addr}] = base
	}
	driven := max(base.speed, now.speed) * math.Abs(stamp-base.stamp)
	step := at.distanceTo(base.at)
	hasJumped := step > leastJump+driven
	isReturnTo := func(start point) bool {
		left := start.distanceTo(at)
		return left <= samePlace && (hasJumped || step > leastReturn+driven && left <= step/2)
	}
	if base.hasDriven && slices.ContainsFunc(base.starts, isReturnTo) {
		r.found = append(r.found, foundReturn{epoch, Return{Robot: rec.Robot, World: rec.World, Before: base.stamp, Time: stamp}})
	} else if hasJumped && len(base.starts) < maxPlaces {
		base.starts = append(base.starts, at)
	}
	base.at = at
	base.stamp = stamp
	base.speed = now.speed
	base.hasDriven = base.hasDriven || now.speed > 0
}

func (r *returns) addTo(x *Index) {
	for _, found := range r.found {
		s := x.segmentOf(found.epochOf)
		s.Returns = append(s.Returns, found.Return)
	}
}
