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
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/internal/problem"
	"callboard/player"
)

// worldSpans has the timestamps of each world of some recordings.
type worldSpans map[string]timepoint.Span

// readWorldSpans reads each file until it ends, or has passed a number of seconds both as a timestamp and
// as an offset. With -Inf, it reads only the first message.
func readWorldSpans(ctx context.Context, files []*recording.File, until float64) (worldSpans, error) {
	all := worldSpans{}
	for _, file := range files {
		spans, err := readFileSpans(ctx, file, until)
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

func readFileSpans(ctx context.Context, file *recording.File, until float64) (worldSpans, error) {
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
		if len(spans) == 1 && stamp > max(span.First, 0)+until {
			break
		}
	}
	return spans, ctx.Err()
}

// resolveTimes decides what the bare numbers among some bounds mean in some files. It returns a point for
// each bound, and a note as timepoint.Resolve does.
func resolveTimes(ctx context.Context, env *cmdutil.Env, files []*recording.File, bounds ...timepoint.Bound) ([]replay.Point, string, error) {
	highest := math.Inf(-1)
	for _, b := range bounds {
		if b.IsBare {
			highest = max(highest, b.Seconds)
		}
	}
	if math.IsInf(highest, -1) {
		return timepoint.Resolve(nil, bounds...)
	}
	done := env.Progress("reading", true, func(time.Duration) string { return "the timestamps" })
	spans, err := readWorldSpans(ctx, files, highest)
	done()
	if err != nil {
		return nil, "", err
	}
	var worlds []timepoint.Span
	for _, world := range slices.Sorted(maps.Keys(spans)) {
		worlds = append(worlds, spans[world])
	}
	return timepoint.Resolve(worlds, bounds...)
}

// resolvePlayed is resolveTimes for the sources of a replay. It prints the note.
func resolvePlayed(ctx context.Context, env *cmdutil.Env, sources []replay.Source, bounds ...timepoint.Bound) ([]replay.Point, error) {
	var files []*recording.File
	for _, s := range sources {
		files = append(files, s.File)
	}
	points, note, err := resolveTimes(ctx, env, files, bounds...)
	if note != "" {
		env.Say(env.Stderr, "note: %s", note)
	}
	return points, err
}
