package recordingcmd

import (
	"math"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/player"
	"callboard/subscribe/view"
)

// Odometry that moves further than this between two readings was reset, not driven.
const (
	jumpDistance = 1.0  // m
	jumpSpeed    = 20.0 // m/s, added to it
)

// reportedMotion derives a robot's distance and collisions from the readings of its base.
type reportedMotion struct {
	recording.Motion
	started    bool
	x, y, time float64 // of the latest finite position
	stalled    bool
	jumps      int
	lacksStall bool // its base does not report stalls, so Collisions means nothing

	findTrial   func(runs.Device, float64) int
	trial       int  // of the latest reading
	hasPosition bool // in that trial
}

func (m *reportedMotion) observe(a *view.Arrival) {
	isOutOfOrder := a.Slip > 0
	if !a.IsBase() || isOutOfOrder {
		return
	}
	if trial := m.findTrial(runs.Device{Interf: a.Device.Interf, Index: a.Device.Index}, a.Time); trial != m.trial && !math.IsNaN(a.Time) {
		m.trial = trial
		m.hasPosition = false
		m.stalled = false
	}
	p := a.Now.Position
	m.lacksStall = m.lacksStall || a.Device.Annotation.Unreported&player.UnreportedStall != 0
	if p.Stall && !m.stalled {
		m.Collisions++
	}
	m.stalled = p.Stall
	step := math.Hypot(p.X-m.x, p.Y-m.y)
	switch {
	case math.IsNaN(step) || math.IsInf(step, 0):
		return
	case !m.hasPosition:
		m.hasPosition = true
		m.started = true
	case step > jumpDistance+jumpSpeed*max(a.Time-m.time, 0):
		m.jumps++
	default:
		m.Distance += step
	}
	m.x = p.X
	m.y = p.Y
	m.time = a.Time
}

// reportedMotions follows the robots of one run, by name.
type reportedMotions map[string]*reportedMotion

// follow adds the observation of each robot to the sinks of next, which may be nil.
func (all reportedMotions) follow(current runs.Run, next func(robot string) query.Sink) func(robot string) query.Sink {
	return func(robot string) (sink query.Sink) {
		if next != nil {
			sink = next(robot)
		}
		m := &reportedMotion{findTrial: current.TrialFinder(robot)}
		all[robot] = m
		observe := sink.Observe
		sink.Observe = func(a *view.Arrival, holds func(int) bool) {
			m.observe(a)
			if observe != nil {
				observe(a, holds)
			}
		}
		return sink
	}
}

// recordedTrial returns the description that run has stored in a recording, with the robots under
// their present names. It returns nil for any other recording, and for several merged files.
func recordedTrial(r runs.Run) (*recording.Trial, error) {
	if len(r.Sources) != 1 {
		return nil, nil
	}
	source := r.Sources[0]
	trial, err := source.File.Trial()
	if trial != nil && source.Name != nil {
		for i := range trial.Robots {
			trial.Robots[i].Robot = source.Name(trial.Robots[i].Robot)
		}
	}
	return trial, err
}
