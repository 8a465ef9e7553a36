package health

import (
	"math"

	"callboard/subscribe/view"
)

const (
	// standingRepeats is how often a base at rest must repeat its pose to be a stream. One that reports
	// only changes may send a stop more than once.
	standingRepeats = 3
	// poseNoise is how far, in m and in rad, a repeated pose may differ from the previous one.
	poseNoise = 0.001
)

// standingDetector finds out whether a robot's base streams at rest.
type standingDetector struct {
	repeats int
}

// take takes a reading of the base.
func (d *standingDetector) take(a *view.Arrival, robot *view.Robot) {
	base := robot.BaseInput()
	if base.StreamsAtRest {
		return
	}
	if isRepeatAtRest(a.Prev.Position, a.Now.Position) {
		d.repeats++
	} else {
		d.repeats = 0
	}
	if d.repeats >= standingRepeats && base.IsStream() {
		robot.Inputs().NoteStreamAtRest(base)
	}
}

func isRepeatAtRest(before, after *view.Position) bool {
	if after.Moves() || before == nil || before.Moves() || before.Time == after.Time {
		return false
	}
	return max(math.Abs(after.X-before.X), math.Abs(after.Y-before.Y), math.Abs(after.Yaw-before.Yaw)) <= poseNoise
}
