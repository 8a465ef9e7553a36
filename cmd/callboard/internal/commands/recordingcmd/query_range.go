package recordingcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/internal/phrase"
	"callboard/internal/problem"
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
func readWorldSpans(ctx context.Context, file *recording.File, whole bool) (map[string]worldSpan, error) {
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
		case rec.Kind == recording.Data:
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

// noteRange follows a search whose highest time was last. It names the timestamps that were
// searched, if they differ from the values of --from and --to.
func (q *querier) noteRange(last float64) {
	first := q.worlds.first
	if hint := timestampHint("to", q.to, worldSpan{first, last}); hint != "" && first+q.to.Seconds > last+1 {
		q.env.Say(q.env.Stderr, "callboard query: warning: --to is past the end of the recording%s", hint)
	}
	var stamped []string
	for _, bound := range []struct {
		flag string
		replay.Point
	}{{"from", q.from}, {"to", q.to}} {
		if bound.Set && !bound.Absolute {
			stamped = append(stamped, stampedFlag(bound.flag, bound.Point))
		}
	}
	spans := q.worlds.searchedSpans(last)
	var ranges []string
	isShifted := false
	for _, world := range slices.SortedFunc(maps.Keys(spans), phrase.Compare) {
		isShifted = isShifted || math.Abs(spans[world].first) >= printRounding
		ranges = append(ranges, q.describeRange(world, spans[world]))
	}
	if len(ranges) > maxNamedRanges {
		ranges = append(ranges[:maxNamedRanges], "…")
	}
	if stamped != nil && isShifted {
		q.note(fmt.Sprintf("searched the timestamps %s, counted from the first reading; to give timestamps instead, use %s",
			strings.Join(ranges, ", "), strings.Join(stamped, " ")))
	}
}

// maxNamedRanges is the number of worlds whose searched timestamps are named.
const maxNamedRanges = 3

// describeRange returns the timestamps that --from and --to select in a world.
func (q *querier) describeRange(world string, recorded worldSpan) string {
	from := cmp.Or(momentOf(q.from, recorded.first), &recorded.first)
	to := cmp.Or(momentOf(q.to, recorded.first), &recorded.last)
	text := fmt.Sprintf("%.3f to %.3f", *from, *to)
	if *from > *to {
		text = "none"
	}
	if world != "" {
		text += " in " + world
	}
	return text
}

// printRounding is the rounding error of a printed time, in s.
const printRounding = 0.0005

// stampedFlag returns the flag that takes a point's number as a timestamp.
func stampedFlag(flag string, p replay.Point) string {
	return fmt.Sprintf("--%s @%s", flag, strconv.FormatFloat(math.Round(p.Seconds*1e6)/1e6, 'f', -1, 64))
}

// timestampHint suggests @T for a flag's time that is also another moment's timestamp, or returns "".
func timestampHint(flag string, p replay.Point, recorded worldSpan) string {
	isTimestamp := p.Seconds >= recorded.first-printRounding && p.Seconds <= recorded.last+printRounding
	if !p.Set || p.Absolute || !isTimestamp || math.Abs(recorded.first) < printRounding {
		return ""
	}
	return "; for a time that query printed, use " + stampedFlag(flag, p)
}
