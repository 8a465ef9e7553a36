package posereport

import (
	"math"
	"sync/atomic"

	"callboard/subscribe/input"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/view"
)

// Parking decides whether a robot that stands may stop reporting its pose. Its fields are set from
// other goroutines.
type Parking struct {
	toMove    atomic.Bool // it was told to move; no stop has followed, and no reading has shown the motion
	sincePose atomic.Bool // it was told to move since the latest pose, even if it has been stopped
}

// Command takes a motion that was sent to the robot, or with false a stop.
func (p *Parking) Command(motion bool) {
	p.toMove.Store(motion)
	if motion {
		p.sincePose.Store(true)
	}
}

// NoteMotion takes a new reading of the base.
func (p *Parking) NoteMotion(position *view.Position) {
	clearFlag(&p.sincePose)
	if position.Moves() {
		clearFlag(&p.toMove)
	}
}

// IsParked reports whether the base's latest reading stays valid until the next one.
func (p *Parking) IsParked(robot *view.Robot, latest *view.Position, isPublished bool) bool {
	if !MayRest(robot.BaseInput(), latest, isPublished) {
		return false
	}
	commanded := p.toMove.Load() || p.sincePose.Load()
	return !commanded && !hasStaleBase(robot)
}

// MayRest reports whether a base may stop reporting after a reading.
func MayRest(base *input.Input, reading *view.Position, isPublished bool) bool {
	if reading.Moves() {
		return false
	}
	if base.StreamsAtRest && !base.Declared.Events {
		return false
	}
	expectedAgain := base.Declared.IsStream() || isPublished && base.IsStream()
	return !expectedAgain
}

// restingTolerance is how far, in m and in rad, a base may move before it reports again.
const restingTolerance = 0.1

// HasRested reports whether a base was parked between two readings. The first may be nil.
func HasRested(base *input.Input, before, after *view.Position) bool {
	if before == nil || !MayRest(base, before, base.Published) {
		return false
	}
	reach := restingTolerance + input.MinTimeout*math.Hypot(after.VX, after.VY)
	turn := restingTolerance + input.MinTimeout*math.Abs(after.VYaw)
	hasMoved := math.Hypot(after.X-before.X, after.Y-before.Y) > reach
	hasTurned := math.Abs(math.Remainder(after.Yaw-before.Yaw, 2*math.Pi)) > turn
	return !hasMoved && !hasTurned
}

func hasStaleBase(robot *view.Robot) bool {
	expiry := robot.Inputs().Expiry(robot.BaseInput(), input.Need{First: health.FirstTimeout})
	return !expiry.Current() && expiry.Fault == input.Stale
}

// clearFlag returns a flag's value and clears it. It avoids a write for each reading.
func clearFlag(flag *atomic.Bool) bool { return flag.Load() && flag.Swap(false) }
