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

func (r rangedRun) isAtRest() bool { return r.Kind == recording.AtRest }

// resolveRanges finds what --from and --to mean in each run, and then divides the runs into their trials.
func (q *querier) resolveRanges(ctx context.Context, all []runs.Run) (ranged []rangedRun, err error) {
	for _, run := range all {
		label := ""
		if len(all) > 1 {
			label = run.Name() + ": "
		}
		find := trialsOf(ctx, q.env, run)
		points, note, err := find.resolve(q.askedFrom, q.askedTo)
		if err != nil {
			return nil, fmt.Errorf("%s%w", label, err)
		}
		if note != "" {
			q.env.Say(q.env.Stderr, "callboard query: %s", safetext.Line(label+note))
		}
		q.enter(rangedRun{run, points[0], points[1]})
		trials, err := q.divideTrials(find)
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

// reachesEnd reports whether --to is known to leave out no reading of the current run.
func (q *querier) reachesEnd() bool {
	if !q.to.Set {
		return true
	}
	for _, span := range q.current.Spans {
		if *momentOf(q.to, span.First) < span.Last-timepoint.Rounding {
			return false
		}
	}
	return len(q.current.Spans) > 0
}

func filesOf(run runs.Run) (files []*recording.File) {
	for _, source := range run.Sources {
		files = append(files, source.File)
	}
	return files
}

// worldTimes finds when the worlds of a run start. It indexes the files only if that is needed.
type worldTimes struct {
	run   runs.Run
	first float64 // s, of the run's first message

	mu    sync.Mutex
	spans recording.Spans // nil until they are needed
	err   error
}

func newWorldTimes(run runs.Run, first float64) *worldTimes {
	return &worldTimes{run: run, first: first, spans: run.Spans}
}

// read finds the spans of an undivided run. A world starts with its first message.
func (w *worldTimes) read(ctx context.Context) {
	if w.spans != nil {
		return
	}
	w.spans = recording.Spans{}
	var trials []runs.Run
	trials, w.err = w.run.Divide(ctx)
	for _, trial := range trials {
		for world, span := range trial.Spans {
			if earlier, isKnown := w.spans[world]; isKnown {
				span.First = earlier.First
				span.Last = max(span.Last, earlier.Last)
			}
			w.spans[world] = span
		}
	}
}

// start returns the time of a world's first message, in s. check reports any error.
func (w *worldTimes) start(ctx context.Context, world string) float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.read(ctx)
	if span, known := w.spans[world]; known {
		return span.First
	}
	return w.first
}

// searchedSpans returns the span of each world, after a search whose highest time was last.
func (w *worldTimes) searchedSpans(last float64) recording.Spans {
	if len(w.spans) < 2 {
		return recording.Spans{"": {First: w.first, Last: last}}
	}
	return w.spans
}

// check follows a search whose highest time was last. It fails if a file could not
// be read, or if from is past the end of every world.
func (w *worldTimes) check(ctx context.Context, from replay.Point, last float64) error {
	if from.Set && from.Seconds > last { // a timestamp has needed no world so far
		w.read(ctx)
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

// longestMissingEnd returns the greatest missingEnd of the worlds.
func (w *worldTimes) longestMissingEnd() (seconds float64) {
	for world := range w.spans {
		seconds = max(seconds, missingEnd(w.run, world))
	}
	return seconds
}

// missingEnd returns the seconds for which a trial's recording went on after the last message of a world.
// They belong to the trial, which has no evidence for them.
func missingEnd(trial runs.Run, world string) (seconds float64) {
	for _, source := range trial.Sources {
		margins, _ := source.Margins(world)
		seconds = max(seconds, margins.After)
	}
	return seconds
}
