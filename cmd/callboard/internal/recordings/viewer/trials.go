package viewer

import (
	"context"
	"slices"

	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/recordings/runs"
)

// Trials returns the trials of a replay's sources, as query divides them.
func Trials(ctx context.Context, sources []replay.Source) ([]runs.Run, error) {
	return runs.AllTrials(ctx, searchSources(sources))
}

func searchSources(sources []replay.Source) (searched []search.Source) {
	for _, s := range sources {
		searched = append(searched, search.Source{File: s.File, Name: s.RobotName})
	}
	return searched
}

// findTrials reads the files until one call has succeeded.
func (v *Viewer) findTrials(ctx context.Context) ([]runs.Run, error) {
	select {
	case v.dividing <- struct{}{}:
		defer func() { <-v.dividing }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if v.undivided != nil {
		return v.trials, nil
	}
	undivided, err := runs.Split(ctx, searchSources(v.sources), func() {})
	if err != nil {
		return nil, err
	}
	if v.trials, err = runs.DivideAll(ctx, undivided); err != nil {
		return nil, err
	}
	v.undivided = undivided
	return v.trials, nil
}

// clockOffsets returns, by robot, how many seconds its clock is ahead of the replay's timeline in a trial.
func (v *Viewer) clockOffsets(trial runs.Run) map[string]float64 {
	offsets := map[string]float64{}
	for _, searched := range trial.Sources {
		s := v.sourceOf(searched)
		for _, robot := range s.Survey.Robots {
			offsets[s.RobotName(robot.Name)] = s.ClockOffset(searched.File, robot)
		}
	}
	return offsets
}

// sourceOf returns the source that a trial's file is a part of.
func (v *Viewer) sourceOf(searched search.Source) replay.Source {
	return v.sources[slices.IndexFunc(v.sources, func(s replay.Source) bool { return s.File == searched.File.Whole() })]
}

// searchTrials searches each trial by itself. It calls begin with the clockOffsets of the next one.
func (v *Viewer) searchTrials(ctx context.Context, c search.Config, begin func(offsets map[string]float64)) ([]*search.Result, error) {
	trials, err := v.findTrials(ctx)
	if err != nil {
		return nil, err
	}
	return v.searchEach(ctx, trials, c, begin)
}

// searchEach is searchTrials for any runs.
func (v *Viewer) searchEach(ctx context.Context, all []runs.Run, c search.Config, begin func(offsets map[string]float64)) (results []*search.Result, err error) {
	for _, run := range all {
		begin(v.clockOffsets(run))
		result, err := v.search(ctx, run, c)
		if err != nil {
			return nil, err
		}
		results = append(results, result)
	}
	return results, nil
}
