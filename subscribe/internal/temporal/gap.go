package temporal

import (
	"errors"
	"math"
)

// toleratedShare is the part of a window that one gap may take. So a short dropout does not blind a
// long window, and none blinds a window without an end.
const toleratedShare = 0.1

// minCoverage is the part of its window that the samples of a mean must cover.
const minCoverage = 0.5

// These mark a sample that missing robots or samples could change. See Bias for the last two.
var (
	ErrUnknown = errors.New("the sample is unknown")
	ErrFilling = errors.New("a window in the sample is still filling")
	ErrTooHigh = errors.New("the sample may be too high")
	ErrTooLow  = errors.New("the sample may be too low")
)

// Tolerates reports whether a time without samples is too short to matter to a span of time.
func Tolerates(span, gap float64) bool { return gap <= toleratedShare*span }

// NoteGap precedes a sample at time t that comes over a timeout after the previous one. The window is
// interrupted until that gap no longer matters.
func (s *Series) NoteGap(w *Window, previous, t, timeout float64) {
	switch {
	case w.Function == Avg:
		s.noteCoverage(w, t, timeout)
	case w.Function < Elapsed && !Tolerates(w.Far-w.Near, t-previous):
		s.Interrupt(t + w.Far - 1)
	}
}

// noteCoverage interrupts a mean for as long as gaps take too much of its window.
func (s *Series) noteCoverage(w *Window, t, timeout float64) {
	allowance := (1 - minCoverage) * w.Far
	end := t
	for i := s.n - 1; i >= -1 && end > t-w.Far; i-- {
		start := s.last - w.Far // earlier samples have been dropped
		if i >= 0 {
			start = s.at(i).t
		}
		if gap := end - start; gap > timeout {
			if gap > allowance {
				s.Interrupt(end - allowance + w.Far - 1)
				return
			}
			allowance -= gap
		}
		end = start
	}
}

// Lapse is the latest gap in the samples of Elapsed or Age, during which the awaited event may have happened. The zero value is none.
type Lapse struct {
	isOpen bool
	end    float64
	until  float64 // from then on, the gap is short enough to tolerate
}

// Take notes a gap between two times.
func (l *Lapse) Take(from, to float64) {
	until := to + (to-from)/toleratedShare
	if l.isOpen {
		until = max(until, l.until)
	}
	*l = Lapse{isOpen: true, end: to, until: until}
}

// At returns the bounds of Elapsed or Age at time t. It reports false if the value counts as exact.
func (l *Lapse) At(t float64) (Bounds, bool) {
	sinceGap := max(0, t-l.end) / 1e6
	return towards(sinceGap), l.isOpen && t < l.until
}

// Until returns the time up to which the value is inexact, or -Inf.
func (l *Lapse) Until() float64 {
	if !l.isOpen {
		return math.Inf(-1)
	}
	return l.until
}

// Shift adds some µs to all times, because the clock has been set.
func (l *Lapse) Shift(step float64) {
	l.end += step
	l.until += step
}

// Interrupt marks the window as lacking samples up to a time.
func (s *Series) Interrupt(until float64) {
	if !s.isInterrupted || until > s.interruptedUntil {
		s.interruptedUntil = until
	}
	s.isInterrupted = true
}

// EndInterruption follows a sample that makes the missing ones irrelevant.
func (s *Series) EndInterruption() { s.isInterrupted = false }

// IsInterrupted reports whether the window lacks samples at time t.
func (s *Series) IsInterrupted(t float64) bool { return s.isInterrupted && t <= s.interruptedUntil }

// InterruptedUntil returns the time up to which the window lacks samples, or -Inf.
func (s *Series) InterruptedUntil() float64 {
	if !s.isInterrupted {
		return math.Inf(-1)
	}
	return s.interruptedUntil
}

// Clear drops the samples. An interruption stays.
func (s *Series) Clear() {
	*s = Series{isInterrupted: s.isInterrupted, interruptedUntil: s.interruptedUntil}
}
