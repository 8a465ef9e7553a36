package subscribe

import (
	"math"

	"callboard/subscribe/internal/temporal"
)

// A window is filling while it reaches back before its first sample, or into a time in which a window
// in its argument was filling. Its term is unknown unless its samples decide it, as with a gap, but that is no fault.

// pause is why a series has had no sample since its latest one, although its inputs have no fault.
type pause uint8

const (
	notPaused      pause = iota
	awaitsArgument       // a window in its argument is filling
	afterOutage
)

// waitsForWindows reports whether terms are unknown while their windows fill. A blind limit stops its
// robot, so limits and latches answer from the first sample. A selection describes the readings that arrived.
func (h *history) waitsForWindows() bool { return !h.servesLimit() && h.isOfCondition() }

// endPause precedes the first sample after a pause, at a time in µs.
func (s *series) endPause(w *temporal.Window, t float64) {
	s.pause = notPaused
	if !s.Started() {
		return
	}
	if t < s.Latest() { // only its device's clock was set back
		s.shift(*w, t-s.Latest())
	}
	if w.Function == temporal.Elapsed {
		s.lapse.Take(s.Latest(), t)
	}
	s.refill(w, t)
}

// refill makes a bounded window fill again from a time in µs.
func (s *series) refill(w *temporal.Window, t float64) {
	if !isUnbounded(w) {
		s.isRefilling = true
		s.refilledAt = t + w.Far
	}
}

// fillingBounds returns the bounds of an operator's value at a time in µs, and reports whether its window is filling.
func (s *series) fillingBounds(w *temporal.Window, t float64) (temporal.Bounds, bool) {
	switch {
	case s.pause == awaitsArgument, s.isRefilling && t < s.refilledAt:
		return temporal.BoundsOf(w), true
	case w.Function == temporal.Age && s.IsUnread():
		return temporal.Bounds{Low: s.Value(w, t), High: math.Inf(1), IsUsable: true}, true
	case w.Function == temporal.Elapsed && s.Started() && math.IsNaN(s.Value(w, t)):
		return temporal.Bounds{Low: s.Span(t), High: math.Inf(1)}, true
	}
	return temporal.FillingBounds(w), s.IsFilling(w, t)
}

// withFilling adds to the result of gapBounds what a window lacks because it is filling.
func (s *series) withFilling(w *temporal.Window, t float64, gap temporal.Bounds, hasGap bool) (temporal.Bounds, bool) {
	filling, isFilling := s.fillingBounds(w, t)
	switch {
	case !isFilling:
		return gap, hasGap
	case !hasGap:
		filling.IsFilling = true
		return filling, true
	}
	return gap.Union(filling), true
}
