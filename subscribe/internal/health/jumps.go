package health

import (
	"math"
	"sync/atomic"

	"callboard/player"
	"callboard/subscribe/view"
)

// A step of the odometry is a jump if it exceeds by jumpMargin what twice its speed explains.
const (
	jumpMargin   = 0.5 // m
	assumedSpeed = 1.5 // m/s, at least: some sources report no velocity
)

// Jumps describes the steps in a robot's odometry that neither its velocity nor a command explains.
type Jumps struct {
	Count    int
	Distance float64 // m, of the latest
	Time     float64 // s, of the latest
}

// jumpDetector finds a robot's Jumps.
type jumpDetector struct {
	found      Jumps
	isExpected atomic.Bool // its pose or odometry was set since the last jump
}

// take compares a reading of the base with the one before.
func (d *jumpDetector) take(a *view.Arrival) {
	if a.Back || a.Now.Pose == nil || a.Prev.Pose == nil || a.Device.Annotation.Source == player.SourceSimulation {
		return
	}
	now := a.Now.Position
	before := a.Prev.Position
	if math.Abs(now.X-before.X)+math.Abs(now.Y-before.Y) <= jumpMargin { // the usual case
		return
	}
	explained := jumpMargin + 2*max(now.Speed, before.Speed, assumedSpeed)*math.Abs(now.Time-before.Time)
	inOdometry := now.Distance(before.X, before.Y)
	inWorld := math.Hypot(a.Now.Pose.X-a.Prev.Pose.X, a.Now.Pose.Y-a.Prev.Pose.Y)
	if min(inOdometry, inWorld) > explained && !d.isExpected.Swap(false) {
		d.found = Jumps{Count: d.found.Count + 1, Distance: inOdometry, Time: a.Time}
	}
}

// Jumps returns the jumps that have moved the robot's pose.
func (h *Inputs) Jumps() Jumps { return h.jumps.found }

// ExpectJump excuses the next jump. Safe for concurrent use.
func (h *Inputs) ExpectJump() { h.jumps.isExpected.Store(true) }
