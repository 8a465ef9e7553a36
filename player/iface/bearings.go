package iface

import (
	"math"
	"slices"

	"callboard/player"
)

// bearingTolerance is how far EvenBeams may move a beam, in rad. It exceeds the
// rounding of bearings in Player logs.
const bearingTolerance = 0.001

// EvenBeams lays out the scan for formats that require evenly spaced bearings. The slots
// run from one bearing to the other (rad). Each holds the index of the beam within
// 0.001 rad of it, or -1. If beams share a slot, the nearest one under limits is kept.
// An even scan, or one without a bearing for each range, keeps its layout.
func (d *LaserDataScanangle) EvenBeams(limits player.RangeLimits) (from, to float64, slots []int) {
	if n := len(d.Angles); n > 0 {
		from, to = float64(d.Angles[0]), float64(d.Angles[n-1])
	}
	if len(d.Angles) != len(d.Ranges) || evenlySpaced(d.Angles, from, to) {
		slots = make([]int, len(d.Ranges))
		for i := range slots {
			slots[i] = i
		}
		return from, to, slots
	}
	beams, bearings := finiteBearings(d.Angles)
	if len(beams) == 0 {
		return 0, 0, nil
	}
	from, to = slices.Min(bearings), slices.Max(bearings)
	steps := fewestSteps(bearings, from, to)
	distance := func(beam int) float64 {
		v, _ := limits.Clean(float64(d.Ranges[beam]))
		return v
	}
	slots = slices.Repeat([]int{-1}, steps+1)
	for i, beam := range beams {
		at := 0
		if steps > 0 {
			at = int(math.Round((bearings[i] - from) / (to - from) * float64(steps)))
		}
		if slots[at] < 0 || distance(beam) < distance(slots[at]) {
			slots[at] = beam
		}
	}
	return from, to, slots
}

func evenlySpaced(angles []float32, from, to float64) bool {
	step := (to - from) / float64(max(len(angles)-1, 1))
	for i, a := range angles {
		if !(math.Abs(from+float64(i)*step-float64(a)) <= bearingTolerance) {
			return false
		}
	}
	return true
}

// finiteBearings returns the beams that have a bearing. It reduces the bearings to
// less than a turn either way, which bounds the number of slots.
func finiteBearings(angles []float32) (beams []int, bearings []float64) {
	for i, a := range angles {
		if b := math.Mod(float64(a), 2*math.Pi); !math.IsNaN(b) {
			beams, bearings = append(beams, i), append(bearings, b)
		}
	}
	return beams, bearings
}

// fewestSteps returns the number of steps of the coarsest grid that fits all bearings.
// A step of twice the tolerance always fits.
func fewestSteps(bearings []float64, from, to float64) int {
	if from == to {
		return 0
	}
	for steps := len(bearings) - 1; ; steps++ {
		step := (to - from) / float64(steps)
		if !slices.ContainsFunc(bearings, func(b float64) bool {
			return math.Abs(b-from-step*math.Round((b-from)/step)) > bearingTolerance
		}) {
			return steps
		}
	}
}
