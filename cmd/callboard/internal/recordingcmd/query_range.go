package recordingcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"sync"

	"callboard/bridge/search"
	"callboard/player/problem"
	"callboard/player/replay"
	"callboard/player/run"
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

// worldSpan is the time of a world's first message and its highest time, in s.
type worldSpan struct{ first, last float64 }

// worldTimes finds when the worlds of a run start. It reads whole files only
// once a second world appears.
type worldTimes struct {
	sources []search.Source
	first   float64 // s, of the run's first message

	mu       sync.Mutex
	spans    map[string]worldSpan
	complete bool // spans covers the whole files
	err      error
}

// start returns the time of a world's first message, in s. check reports any error.
func (w *worldTimes) start(ctx context.Context, world string) float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.spans == nil {
		w.scan(ctx)
	}
	if _, known := w.spans[world]; !w.complete && (!known || len(w.spans) > 1) {
		w.complete = true
		w.scan(ctx)
	}
	if span, known := w.spans[world]; known {
		return span.first
	}
	return w.first
}

func (w *worldTimes) scan(ctx context.Context) {
	w.spans = map[string]worldSpan{}
	for _, source := range w.sources {
		spans, err := readWorldSpans(ctx, source.File, w.complete)
		if err != nil {
			w.err = fmt.Errorf("reading %s: %w", source.File.Name(), err)
		}
		for world, span := range spans {
			if other, known := w.spans[world]; known {
				span = worldSpan{min(span.first, other.first), max(span.last, other.last)}
			}
			w.spans[world] = span
		}
	}
}

// readWorldSpans reads a whole file, or only its first message.
func readWorldSpans(ctx context.Context, file *run.File, whole bool) (map[string]worldSpan, error) {
	reader, err := file.Reader(file.TimeOptions())
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	spans := map[string]worldSpan{}
	for ctx.Err() == nil && (whole || len(spans) == 0) {
		rec, err := reader.Next()
		switch {
		case err == io.EOF:
			return spans, nil
		case errors.As(err, new(*problem.Problem)): // the search reports it
		case err != nil:
			return nil, err
		case rec.Kind == run.Data:
			stamp := rec.Header.Timestamp
			span, known := spans[rec.World]
			if !known {
				span = worldSpan{stamp, stamp}
			}
			span.last = max(span.last, stamp)
			spans[rec.World] = span
		}
	}
	return spans, ctx.Err()
}

// searchedSpans returns the span of each world, after a search whose highest time was last.
func (w *worldTimes) searchedSpans(last float64) map[string]worldSpan {
	if len(w.spans) < 2 {
		return map[string]worldSpan{"": {w.first, last}}
	}
	return w.spans
}

// check follows a search whose highest time was last. It fails if a file could not
// be read, or if from is past the end of every world.
func (w *worldTimes) check(from replay.Point, last float64) error {
	if w.err != nil || !from.Set {
		return w.err
	}
	length := 0.0
	for _, span := range w.searchedSpans(last) {
		if !(*momentOf(from, span.first) > span.last) {
			return nil
		}
		length = max(length, span.last-span.first)
	}
	return fmt.Errorf("--from is past the end of the recording, which lasts %.3f s%s", length, timestampHint("from", from, worldSpan{w.first, last}))
}

// timestampHint suggests @T for a flag's time that is also another moment's timestamp, or returns "".
func timestampHint(flag string, p replay.Point, recorded worldSpan) string {
	const rounding = 0.0005 // s, of a printed time
	isTimestamp := p.Seconds >= recorded.first-rounding && p.Seconds <= recorded.last+rounding
	if !p.Set || p.Absolute || !isTimestamp || math.Abs(recorded.first) < rounding {
		return ""
	}
	number := strconv.FormatFloat(math.Round(p.Seconds*1e6)/1e6, 'f', -1, 64)
	return fmt.Sprintf("; for a time that query printed, use --%s @%s", flag, number)
}
