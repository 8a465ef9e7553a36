package recordingcmd

import (
	"context"
	"fmt"
	"sync"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/internal/safetext"
)

// splitPoint returns a point as either a timestamp or a time since the start, in s.
func splitPoint(p replay.Point) (absolute, relative *float64) {
	switch {
	case !p.Set:
		return nil, nil
	case p.Absolute:
		return &p.Seconds, nil
	}
	return nil, &p.Seconds
}

// rangedRun is a run, and what --from and --to mean in it.
type rangedRun struct {
	runs.Run
	from, to replay.Point
}

// resolveRanges finds what --from and --to mean in each run, and then divides the runs into their trials.
func (q *querier) resolveRanges(ctx context.Context, all []runs.Run) (ranged []rangedRun, err error) {
	for _, run := range all {
		label := ""
		if len(all) > 1 {
			label = run.Name() + ": "
		}
		points, note, err := resolveTimes(ctx, q.env, run, q.askedFrom, q.askedTo)
		if err != nil {
			return nil, fmt.Errorf("%s%w", label, err)
		}
		if note != "" {
			q.env.Say(q.env.Stderr, "callboard query: %s", safetext.Line(label+note))
		}
		q.enter(rangedRun{run, points[0], points[1]})
		trials, err := q.divideTrials(ctx)
		if err != nil {
			return nil, err
		}
		for _, trial := range trials {
			ranged = append(ranged, rangedRun{trial, q.from, q.to})
		}
	}
	return ranged, nil
}

// enter makes a run the current one.
func (q *querier) enter(r rangedRun) {
	q.current = r.Run
	q.from = r.from
	q.to = r.to
}

func filesOf(run runs.Run) (files []*recording.File) {
	for _, source := range run.Sources {
		files = append(files, source.File)
	}
	return files
}

// worldTimes finds when the worlds of a run start. It reads whole files only
// once a second world appears.
type worldTimes struct {
	files []*recording.File
	first float64 // s, of the run's first message

	mu       sync.Mutex
	spans    worldSpans
	complete bool // spans covers the whole files
	err      error
}

// start returns the time of a world's first message, in s. check reports any error.
func (w *worldTimes) start(ctx context.Context, world string) float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.spans == nil {
		w.spans, w.err = readWorldSpans(ctx, w.files, false)
	}
	if _, known := w.spans[world]; !w.complete && (!known || len(w.spans) > 1) {
		w.complete = true
		w.spans, w.err = readWorldSpans(ctx, w.files, true)
	}
	if span, known := w.spans[world]; known {
		return span.First
	}
	return w.first
}

// searchedSpans returns the span of each world, after a search whose highest time was last.
func (w *worldTimes) searchedSpans(last float64) worldSpans {
	if len(w.spans) < 2 {
		return worldSpans{"": timepoint.Span{First: w.first, Last: last}}
	}
	return w.spans
}

// check follows a search whose highest time was last. It fails if a file could not
// be read, or if from is past the end of every world.
func (w *worldTimes) check(ctx context.Context, from replay.Point, last float64) error {
	if from.Set && w.spans == nil && from.Seconds > last { // a timestamp has needed no world so far
		w.spans, w.err = readWorldSpans(ctx, w.files, true)
	}
	if w.err != nil || !from.Set {
		return w.err
	}
	length := 0.0
	for _, span := range w.searchedSpans(last) {
		if !(*momentOf(from, span.First) > span.Last+w.longestMissingEnd()) {
			return nil
		}
		length = max(length, span.Last-span.First)
	}
	return fmt.Errorf("--from is past the end of the recording, which lasts %.3f s and ends at @%.3f", length, last)
}

// longestMissingEnd returns the greatest missingEnd of the worlds that the search has met.
func (w *worldTimes) longestMissingEnd() (seconds float64) {
	for world := range w.spans {
		seconds = max(seconds, missingEnd(w.files, world))
	}
	return seconds
}

// missingEnd returns the seconds for which a trial's recording went on after the last message of a world.
// They belong to the trial, which has no evidence for them.
func missingEnd(files []*recording.File, world string) (seconds float64) {
	for _, file := range files {
		margins, _ := file.Margins(world)
		seconds = max(seconds, margins.After)
	}
	return seconds
}
