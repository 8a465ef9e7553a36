package viewer

import (
	"context"
	"math"
	"slices"

	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/subscribe/view"
)

// The buckets of one path, and of all paths together.
const (
	minPathBuckets = 8
	maxPathBuckets = 2000
	allPathBuckets = 30_000
)

// robotPath is where a robot went in the whole recording.
type robotPath struct {
	Robot  string  `json:"robot"`
	Points []point `json:"points"` // time, and x and y in the world
	// TrialStarts has the time of its first point in each trial. No line leads to those.
	TrialStarts []float64 `json:"trial_starts"`
	// AtFailure is the latest point up to the failure, which Points may omit.
	AtFailure *point `json:"at_failure,omitempty"`
}

// robots returns the names of all robots, in the order of the recordings.
func (v *Viewer) robots() (names []string) {
	for _, s := range v.sources {
		for _, r := range s.Survey.Robots {
			if name := s.RobotName(r.Name); !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// newExtremes covers the whole replay, with a margin for its rounded length.
func (v *Viewer) newExtremes(size int) extremes {
	return extremes{from: v.start(), to: v.start() + v.replay.Progress().Length.Seconds() + 1e-3, size: size}
}

// paths returns the path of each robot. It reads the files only once.
func (v *Viewer) paths(ctx context.Context, _ []byte) (any, error) {
	done, err := v.wait(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	if v.traced != nil {
		return v.traced, nil
	}
	q, err := v.measuring(judge.Measure{Name: "x", Expression: "pose.x"}) // makes the query read positions
	if err != nil {
		return nil, err
	}
	names, kept := v.robots(), map[string]*extremes{}
	atFailure := make([]*point, len(names))
	trialStarts := make([][]float64, len(names))
	for _, name := range names {
		e := v.newExtremes(min(max(allPathBuckets/len(names), minPathBuckets), maxPathBuckets))
		kept[name] = &e
	}
	follow := func(robot string, offset float64) query.Sink {
		index := slices.Index(names, robot)
		hasBegun := false
		return query.Sink{Observe: func(a *view.Arrival, _ func(int) bool) {
			if !a.IsBase() || kept[robot] == nil {
				return
			}
			if p, known := a.Now.Position.World(); known && !math.IsNaN(p.X+p.Y) && !math.IsInf(p.X+p.Y, 0) {
				at := a.Time - offset
				kept[robot].add(point{at, p.X, p.Y})
				if !hasBegun {
					hasBegun = true
					trialStarts[index] = append(trialStarts[index], at)
				}
				if v.Failure != nil && at <= v.Failure.Cue+1e-6 {
					atFailure[index] = &point{at, p.X, p.Y}
				}
			}
		}}
	}
	_, err = v.searchTrials(ctx, func(trial runs.Run, _ int) (search.Config, error) {
		offsets := v.clockOffsets(trial)
		return search.Config{Query: q, Sink: func(robot string) query.Sink { return follow(robot, offsets[robot]) }}, nil
	})
	if err != nil {
		return nil, err
	}
	v.traced = []robotPath{}
	for i, name := range names {
		points, _ := kept[name].points()
		v.traced = append(v.traced, robotPath{name, points, trialStarts[i], atFailure[i]})
	}
	return v.traced, nil
}
