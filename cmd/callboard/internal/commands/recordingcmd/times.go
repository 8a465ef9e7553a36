package recordingcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/internal/problem"
	"callboard/player"
)

// worldSpans has the timestamps of each world of some recordings.
type worldSpans map[string]timepoint.Span

// readWorldSpans reads whole files, or only the first message of each.
func readWorldSpans(ctx context.Context, files []*recording.File, isWhole bool) (worldSpans, error) {
	all := worldSpans{}
	for _, file := range files {
		spans, err := readFileSpans(ctx, file, isWhole)
		if err != nil {
			return all, fmt.Errorf("reading %s: %w", file.Name(), err)
		}
		for world, span := range spans {
			if other, isKnown := all[world]; isKnown {
				span = timepoint.Span{First: min(span.First, other.First), Last: max(span.Last, other.Last), Step: max(span.Step, other.Step)}
			}
			all[world] = span
		}
	}
	return all, nil
}

func readFileSpans(ctx context.Context, file *recording.File, isWhole bool) (worldSpans, error) {
	reader, err := file.Reader(file.TimeOptions())
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	spans := worldSpans{}
	firstDevices := map[string]player.Addr{}
	for ctx.Err() == nil {
		rec, err := reader.Next()
		switch {
		case err == io.EOF:
			return spans, nil
		case errors.As(err, new(*problem.Problem)): // the search or the replay reports it
			continue
		case err != nil:
			return nil, err
		case rec.Kind != recording.Data || math.IsNaN(rec.Header.Timestamp):
			continue
		}
		stamp := rec.Header.Timestamp
		span, isKnown := spans[rec.World]
		if !isKnown {
			span = timepoint.Span{First: stamp, Last: stamp}
			firstDevices[rec.World] = rec.Header.Addr
		}
		if span.Step == 0 && rec.Header.Addr == firstDevices[rec.World] {
			span.Step = max(0, stamp-span.First)
		}
		span.Last = max(span.Last, stamp)
		spans[rec.World] = span
		if !isWhole {
			break
		}
	}
	return spans, ctx.Err()
}

// resolveTimes decides what the bare numbers among some bounds mean in a run. It returns a point for
// each bound, and a note as timepoint.Resolve does.
func resolveTimes(ctx context.Context, env *cmdutil.Env, run runs.Run, bounds ...timepoint.Bound) ([]replay.Point, string, error) {
	if !slices.ContainsFunc(bounds, func(b timepoint.Bound) bool { return b.IsBare }) {
		return timepoint.Resolve(nil, bounds...)
	}
	done := env.Progress("reading", true, func(time.Duration) string { return "the timestamps" })
	spans, err := readTrialSpans(ctx, run)
	done()
	if err != nil {
		return nil, "", err
	}
	return timepoint.Resolve(spans, bounds...)
}

// readTrialSpans returns the timestamps of each world in each trial of a run.
func readTrialSpans(ctx context.Context, run runs.Run) (all []timepoint.Span, err error) {
	trials, err := run.Divide(ctx)
	if err != nil {
		return nil, err
	}
	for _, trial := range trials {
		spans, err := readWorldSpans(ctx, filesOf(trial), true)
		if err != nil {
			return nil, err
		}
		for _, world := range slices.Sorted(maps.Keys(spans)) {
			all = append(all, spans[world])
		}
	}
	return all, nil
}

// resolvePlayed is resolveTimes for the sources of a replay. It prints the note.
func resolvePlayed(ctx context.Context, env *cmdutil.Env, sources []replay.Source, bounds ...timepoint.Bound) ([]replay.Point, error) {
	var run runs.Run
	for _, s := range sources {
		run.Sources = append(run.Sources, search.Source{File: s.File})
	}
	points, note, err := resolveTimes(ctx, env, run, bounds...)
	if note != "" {
		env.Say(env.Stderr, "note: %s", note)
	}
	if err != nil {
		return nil, err
	}
	return points, checkFirstTrial(ctx, run, points)
}

// checkFirstTrial refuses a timestamp that only a later trial has. A replay joins the trials into one
// timeline, on which that time would be another moment.
func checkFirstTrial(ctx context.Context, run runs.Run, points []replay.Point) error {
	if !slices.ContainsFunc(points, func(p replay.Point) bool { return p.Absolute }) {
		return nil
	}
	trials, err := run.Divide(ctx)
	if err != nil || len(trials) < 2 {
		return err
	}
	first, err := readWorldSpans(ctx, filesOf(trials[0]), true)
	if err != nil {
		return err
	}
	for _, p := range points {
		hasIt := func(s timepoint.Span) bool { return s.Contains(p.Seconds) }
		if p.Absolute && !slices.ContainsFunc(slices.Collect(maps.Values(first)), hasIt) {
			return cmdutil.Usagef("@%.3f is not in the first of the %d trials, and playback finds timestamps only there; use query or why for a later trial", p.Seconds, len(trials))
		}
	}
	return nil
}
