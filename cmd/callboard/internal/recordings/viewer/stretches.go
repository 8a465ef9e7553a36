package viewer

import (
	"cmp"
	"context"
	"slices"

	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/internal/sorting"
)

// stretch is one trial of the robots that share a world and a clock. Times are in s.
type stretch struct {
	Trial  int      `json:"trial"` // as query numbers it; 0 is the time before the first
	Robots []string `json:"robots"`
	From   float64  `json:"from"`   // on the timeline
	Offset float64  `json:"offset"` // a time of the timeline plus Offset is a timestamp

	world string
	run   runs.Run
}

// stretches lets the web UI convert between the timeline and timestamps.
func (v *Viewer) stretches(ctx context.Context, _ []byte) (any, error) { return v.findStretches(ctx) }

// findStretches returns the stretches of all trials, by time.
func (v *Viewer) findStretches(ctx context.Context) ([]*stretch, error) {
	trials, err := v.findTrials(ctx)
	if err != nil {
		return nil, err
	}
	all := []*stretch{}
	for _, trial := range trials {
		all = append(all, v.stretchesOf(trial)...)
	}
	sorting.SortStableFunc(all, func(a, b *stretch) int { return cmp.Compare(a.From, b.From) })
	return all, nil
}

func (v *Viewer) stretchesOf(trial runs.Run) (all []*stretch) {
	for _, searched := range trial.Sources {
		source := v.sourceOf(searched)
		for _, robot := range source.Survey.Robots {
			span, hasReadings := trial.Spans[robot.World]
			if !hasReadings {
				continue
			}
			offset := source.ClockOffset(searched.Segment, robot)
			i := slices.IndexFunc(all, func(s *stretch) bool { return s.world == robot.World && s.Offset == offset })
			if i < 0 {
				i = len(all)
				all = append(all, &stretch{Trial: trial.Trial, From: span.First - offset, Offset: offset, world: robot.World, run: trial})
			}
			if name := source.RobotName(robot.Name); !slices.Contains(all[i].Robots, name) {
				all[i].Robots = append(all[i].Robots, name)
			}
		}
	}
	return all
}
