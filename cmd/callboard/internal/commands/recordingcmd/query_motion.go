package recordingcmd

import (
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/cmd/callboard/internal/recordings/odometer"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/player"
	"callboard/subscribe/view"
)

// reportedMotion derives a robot's distance and collisions from the readings of its base.
type reportedMotion struct {
	recording.Motion
	started    bool
	lacksStall bool // its base does not report stalls, so Collisions means nothing
	odometer   odometer.Odometer
}

func (m *reportedMotion) observe(a *view.Arrival) {
	isOutOfOrder := a.Slip > 0
	if !a.IsBase() || isOutOfOrder {
		return
	}
	m.lacksStall = m.lacksStall || a.Device.Annotation.Unreported&player.UnreportedStall != 0
	m.odometer.Take(a)
	m.started = m.odometer.HasPosition()
	m.Distance = m.odometer.Distance()
	m.Collisions = m.odometer.Collisions()
}

// reportedMotions follows the robots of one run, by name.
type reportedMotions map[string]*reportedMotion

// follow adds the observation of each robot to the sinks of next, which may be nil.
func (all reportedMotions) follow(current runs.Run, next func(robot string) query.Sink) func(robot string) query.Sink {
	isUntimed := slices.ContainsFunc(filesOf(current), (*recording.File).IsUntimed)
	return func(robot string) (sink query.Sink) {
		if next != nil {
			sink = next(robot)
		}
		m := &reportedMotion{}
		m.odometer.IsUntimed = isUntimed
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
