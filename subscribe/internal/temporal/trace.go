package temporal

import "math"

const (
	maxTraced   = 32    // samples of a Count
	recentAge   = 0.5e6 // µs beyond its usual gap, within which an Age is not worth a write
	maxUsualGap = 5e6   // µs
)

// Trace is what a series must keep across a break, because later samples cannot restore it. It
// changes only when the operator's argument does. Aggregates have none: they have no value
// until their windows have filled again. Its JSON is stored.
type Trace struct {
	// Times are those of the samples that still decide the operator, in µs.
	Times []float64 `json:"times,omitempty"`
	// IsStart says that no sample has decided Elapsed or Age, and Times has the first one.
	IsStart bool `json:"start,omitempty"`
	// IsOpen says that further samples decide it, which may continue during the break. Times
	// then has only a time at which the series existed.
	IsOpen bool `json:"open,omitempty"`
}

// Trace returns the trace of a series at a time. It has no Times if nothing need be kept.
func (s *Series) Trace(w *Window, now float64) Trace {
	open := Trace{Times: []float64{s.first}, IsOpen: true}
	oldest := s.before(now)
	switch {
	case !s.started, w.Function <= Moved, w.Function == Age && now-s.last < min(s.x, maxUsualGap)+recentAge:
		return Trace{}
	case w.Function == Age:
		return Trace{Times: []float64{s.last}, IsStart: s.y == Unread}
	case w.Function == Elapsed && s.x != 0:
		return open
	case w.Function == Elapsed && math.IsNaN(s.y):
		return Trace{Times: []float64{s.first}, IsStart: true}
	case w.Function == Elapsed:
		return Trace{Times: []float64{s.y}}
	case w.Function == Count:
		return s.countTrace(w, now, open)
	case oldest == s.n:
		return Trace{}
	}
	newest := s.at(s.n - 1)
	switch {
	case math.IsInf(w.Far, 1):
		return Trace{Times: []float64{newest.x - w.Near}}
	case w.Near > 0, newest.t >= s.last+w.Far:
		return Trace{Times: []float64{newest.x - w.Near}, IsOpen: true}
	}
	return Trace{Times: []float64{newest.t - w.Far}}
}

func (s *Series) countTrace(w *Window, now float64, open Trace) (trace Trace) {
	oldest := s.before(now - w.Far)
	if oldest < s.n && s.at(s.n-1).t == s.last || s.n-oldest > maxTraced {
		return open
	}
	for i := oldest; i < s.n; i++ {
		trace.Times = append(trace.Times, s.at(i).t)
	}
	return trace
}

// Resume fills an empty series from a trace, before its first sample at a time. Of an open trace,
// only Elapsed gets a sample: the others are unknown for one window. It returns false as Add does.
func (s *Series) Resume(w *Window, trace Trace, now float64, b Budget) bool {
	x := 1.0
	y := 1.0
	if trace.IsStart || w.Function == Historically {
		x = 0
	}
	if w.Function == Age && !trace.IsStart {
		y = 0
	}
	if trace.IsOpen {
		return w.Function != Elapsed || s.Add(w, now, x, y, b)
	}
	for _, t := range trace.Times {
		if !s.Add(w, min(t, now), x, y, b) {
			return false
		}
	}
	return true
}

// Shift adds some µs to all times, because the clock has been set.
func (s *Series) Shift(w *Window, step float64) {
	s.first += step
	s.last += step
	s.interruptedUntil += step
	if w.Function == Elapsed {
		s.y += step
	}
	hasIntervals := w.Function == Once || w.Function == Historically || w.Function == Since
	for i := range s.n {
		s.at(i).t += step
		if hasIntervals {
			s.at(i).x += step
		}
	}
}
