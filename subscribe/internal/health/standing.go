package health

import (
	"math"

	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

const (
	// standingRepeats is how often a base at rest must repeat its pose to be a stream. One that reports
	// only changes may send a stop more than once.
	standingRepeats = 3
	// poseNoise is how far, in m and in rad, a repeated pose may differ from the previous one.
	poseNoise = 0.001
)

// standingDetector sets Input.StreamsAtRest of a robot's base, also after a reconnect.
type standingDetector struct {
	repeats  int
	streamer string // the name of the base, once it has streamed at rest
}

// take takes a reading of the base.
func (d *standingDetector) take(a *view.Arrival, base *input.Input) {
	if base.StreamsAtRest {
		return
	}
	if isRepeatAtRest(a.Prev.Position, a.Now.Position) {
		d.repeats++
	} else {
		d.repeats = 0
	}
	if d.repeats >= standingRepeats && base.IsStream() {
		d.streamer = base.Name
	}
	base.StreamsAtRest = d.streamer == base.Name
}

func isRepeatAtRest(before, after *view.Position) bool {
	if after.Moves() || before == nil || before.Moves() || before.Time == after.Time {
		return false
	}
	return max(math.Abs(after.X-before.X), math.Abs(after.Y-before.Y), math.Abs(after.Yaw-before.Yaw)) <= poseNoise
}
