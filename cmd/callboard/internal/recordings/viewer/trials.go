package viewer

import (
	"context"
	"slices"

	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/recordings/runs"
)

// Trials divides the sources of a replay, as query does.
func Trials(ctx context.Context, sources []replay.Source) ([]runs.Run, error) {
	return runs.AllTrials(ctx, searchSources(sources))
}

func searchSources(sources []replay.Source) (searched []search.Source) {
	for _, s := range sources {
		searched = append(searched, search.Source{File: s.File, Name: s.RobotName})
	}
	return searched
}

// division is the viewer's recordings, divided into trials.
type division struct {
	undivided []runs.Run
	segments  []runs.Run
}

// divide reads no file, because their surveys have indexed them.
func (v *Viewer) divide(ctx context.Context) (d division, err error) {
	if d.undivided, err = runs.Split(ctx, searchSources(v.sources), func() {}); err != nil {
		return d, err
	}
	d.segments, err = runs.DivideAll(ctx, d.undivided)
	return d, err
}

// findTrials returns the runs that have results.
func (v *Viewer) findTrials(ctx context.Context) ([]runs.Run, error) {
	d, err := v.divide(ctx)
	return runs.Judged(d.segments), err
}

// clockOffsets returns, by robot, how many seconds its clock is ahead of the replay's timeline in a trial.
func (v *Viewer) clockOffsets(trial runs.Run) map[string]float64 {
	offsets := map[string]float64{}
	for _, searched := range trial.Sources {
		s := v.sourceOf(searched)
		for _, robot := range s.Survey.Robots {
			offsets[s.RobotName(robot.Name)] = s.ClockOffset(searched.Segment, robot)
		}
	}
	return offsets
}

// sourceOf returns the source that a trial's file is a part of.
func (v *Viewer) sourceOf(searched search.Source) replay.Source {
	return v.sources[slices.IndexFunc(v.sources, func(s replay.Source) bool { return s.File == searched.File })]
}

// configure returns the search of one run, without its sources. It also gets the run's number among those that are searched.
type configure func(run runs.Run, number int) (search.Config, error)

// searchTrials searches each trial by itself.
func (v *Viewer) searchTrials(ctx context.Context, configOf configure) ([]*search.Result, error) {
	trials, err := v.findTrials(ctx)
	if err != nil {
		return nil, err
	}
	return v.searchEach(ctx, trials, configOf)
}

// searchEach is searchTrials for any runs. An error concerns the run after the returned results.
func (v *Viewer) searchEach(ctx context.Context, all []runs.Run, configOf configure) (results []*search.Result, err error) {
	for _, series := range runs.InSeries(all, func(r runs.Run) runs.Run { return r }) {
		configs := make([]search.Config, len(series))
		for i, run := range series {
			if configs[i], err = configOf(run, len(results)+i); err != nil {
				return results, err
			}
			configs[i].Sources = run.Sources
		}
		found, err := v.search(ctx, configs)
		results = append(results, found...)
		if err != nil {
			return results, err
		}
	}
	return results, nil
}
