package recordingcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/cmd/callboard/internal/recordings/viewer"
	"callboard/internal/sorting"
)

// findTrials returns the trials of some recordings. It reads them at its first call.
type findTrials func() ([]runs.Run, error)

func trialsOf(ctx context.Context, env *cmdutil.Env, run runs.Run) findTrials {
	return sync.OnceValues(func() ([]runs.Run, error) {
		defer env.Progress("scanning", true, func(time.Duration) string { return "for trials" })()
		return run.Divide(ctx)
	})
}

// resolveTimes decides what the bare numbers among some bounds mean in a run. It returns a point for
// each bound, and a note as timepoint.Resolve does.
func resolveTimes(ctx context.Context, env *cmdutil.Env, run runs.Run, bounds ...timepoint.Bound) ([]replay.Point, string, error) {
	return trialsOf(ctx, env, run).resolve(bounds...)
}

func (find findTrials) resolve(bounds ...timepoint.Bound) ([]replay.Point, string, error) {
	if !slices.ContainsFunc(bounds, func(b timepoint.Bound) bool { return b.IsBare }) {
		return timepoint.Resolve(nil, bounds...)
	}
	trials, err := find()
	if err != nil {
		return nil, "", err
	}
	return timepoint.Resolve(clockSpans(trials), bounds...)
}

// clockSpans returns the timestamps of each world, from one start of its clock to the next.
func clockSpans(trials []runs.Run) (spans []timepoint.Span) {
	latest := map[string]int{} // index in spans, by world
	add := func(byWorld recording.Spans) {
		for _, world := range sorting.Keys(byWorld) {
			span := byWorld[world]
			if i, isKnown := latest[world]; isKnown && span.IsByReset && span.First >= spans[i].Last {
				spans[i].Last = span.Last
				continue
			}
			latest[world] = len(spans)
			spans = append(spans, timepoint.Span(span))
		}
	}
	for _, trial := range trials {
		add(trial.Spans)
	}
	return spans
}

// resolvePlayed is resolveTimes for the sources of a replay. It prints the note.
func resolvePlayed(ctx context.Context, env *cmdutil.Env, sources []replay.Source, bounds ...timepoint.Bound) ([]replay.Point, error) {
	find := findTrials(func() ([]runs.Run, error) {
		defer env.Progress("scanning", true, func(time.Duration) string { return "for trials" })()
		return viewer.Trials(ctx, sources)
	})
	points, note, err := find.resolve(bounds...)
	if note != "" {
		env.Say(env.Stderr, "note: %s", note)
	}
	return points, err
}

// noteOccurrences says how to reach each trial that has a timestamp, if there are several.
func noteOccurrences(env *cmdutil.Env, r *replay.Replay, p replay.Point) {
	all := r.Occurrences(p.Seconds)
	if !p.Absolute || len(all) < 2 {
		return
	}
	var offsets []string
	for _, o := range all {
		offsets = append(offsets, fmt.Sprintf("+%.3f in trial %d", o.Offset, o.Trial))
	}
	env.Say(env.Stderr, "note: %d trials have @%.3f, and playback takes the first that it reaches; to choose one, give its offset: %s", len(all), p.Seconds, strings.Join(offsets, ", "))
}
