// Package odometer adds up the distance and the collisions of a recorded robot.
package odometer

import (
	"math"

	"callboard/player"
	"callboard/subscribe/view"
)

// Odometry that moves further than this between two readings was reset, whatever its velocity.
const (
	resetDistance = 1.0  // m
	resetSpeed    = 20.0 // m/s, added to it
)

// A step is a placement if it exceeds by a margin what twice the reported speed explains, and the speed
// explains the steps before and after it. Otherwise the velocities are wrong, or were never filled in.
const (
	trueMargin     = 0.02 // m
	odometryMargin = 0.25 // m; the stamps of a real robot come in bunches
	// longestInterval is the time, in s, beyond which the speeds at its ends say nothing of a step.
	longestInterval = 1.0
)

// sample is a reading of the base with a finite position.
type sample struct {
	odometry, pose player.Transform
	isPoseTrue     bool    // it is the simulator's
	speed, time    float64 // m/s, s
	isStalled      bool
}

// Odometer follows the readings of one base. The zero value is ready to use.
type Odometer struct {
	// IsUntimed says that a reader has invented the timestamps, so that no step counts as a jump.
	IsUntimed bool

	last        sample
	hasPosition bool
	hasReading  bool
	wasStalled  bool
	collisions  int

	distance       float64 // m
	jumps          int     // of the odometry
	wasUnexplained bool    // the latest step was longer than its speed allows
	placement      placement
}

// placement is what the latest step has left out, if it looked like one.
type placement struct {
	distance float64 // m
	jumps    int
}

// Take takes a reading of the base, in the order of the timestamps.
func (o *Odometer) Take(a *view.Arrival) {
	p := a.Now.Position
	if !o.hasReading && a.Prev.Position != nil { // it precedes the searched range
		o.wasStalled = a.Prev.Position.Stall
	}
	if p.Stall && !o.wasStalled {
		o.collisions++
	}
	o.hasReading = true
	o.wasStalled = p.Stall
	now := sample{odometry: player.Transform{X: p.X, Y: p.Y}, speed: p.Speed, time: a.Time, isStalled: p.Stall}
	if !now.odometry.Finite() {
		return
	}
	now.pose, now.isPoseTrue = p.World()
	now.isPoseTrue = now.isPoseTrue && now.pose.Finite() && a.Device.Annotation.Source == player.SourceSimulation
	if o.hasPosition && !a.Back {
		o.addStep(o.last, now)
	}
	o.last = now
	o.hasPosition = true
}

func (o *Odometer) addStep(before, now sample) {
	isTrue := before.isPoseTrue && now.isPoseTrue
	step := distanceBetween(before.odometry, now.odometry)
	margin := odometryMargin
	if isTrue {
		step = distanceBetween(before.pose, now.pose)
		margin = trueMargin
	} else if now.isStalled { // the wheels may turn on
		return
	}
	seconds := max(0, now.time-before.time)
	excess := step - 2*max(before.speed, now.speed)*seconds
	isReset := !o.IsUntimed && step > resetDistance+resetSpeed*seconds
	isUnexplained := !o.IsUntimed && !isReset && seconds <= longestInterval && excess > trueMargin
	if isUnexplained && isTrue && before.speed == 0 && now.speed == 0 { // a simulator fills in its velocities
		return
	}
	if isUnexplained {
		o.distance += o.placement.distance
		o.jumps -= o.placement.jumps
	}
	o.placement = placement{}
	isPlaced := isUnexplained && !o.wasUnexplained && excess > margin
	o.wasUnexplained = isUnexplained
	if !isReset && !isPlaced {
		o.distance += step
		return
	}
	var left placement
	driven := 0.0
	if now.speed > 0 && !now.isStalled && seconds <= longestInterval {
		driven = min(step, now.speed*seconds)
	}
	left.distance = step - driven
	if !isTrue {
		left.jumps = 1
	}
	o.distance += driven
	o.jumps += left.jumps
	if isPlaced {
		o.placement = left
	}
}

func distanceBetween(a, b player.Transform) float64 { return math.Hypot(a.X-b.X, a.Y-b.Y) }

// HasPosition reports whether any reading had a finite position.
func (o *Odometer) HasPosition() bool { return o.hasPosition }

// Distance returns the metres driven, by the true pose where the readings have one.
func (o *Odometer) Distance() float64 { return o.distance }

// Jumps returns the number of steps of the odometry that Distance leaves out. A jump of the true pose is a placement.
func (o *Odometer) Jumps() int { return o.jumps }

// Collisions returns the number of stalls that have begun.
func (o *Odometer) Collisions() int { return o.collisions }
