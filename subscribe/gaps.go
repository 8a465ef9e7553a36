package subscribe

import (
	"math"

	"callboard/player/input"
	"callboard/subscribe/condition"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/internal/posereport"
	"callboard/subscribe/internal/stamps"
	"callboard/subscribe/internal/temporal"
	"callboard/subscribe/view"
)

// A gap is a time in which a stream gave a window or a `for` no known sample.

// toleratedSilence returns the longest time in s between two readings of a device that is no gap.
// The device is nil for ticks.
func (v *evaluator) toleratedSilence(sub *Subscription, d *stamps.Device) float64 {
	if d == nil {
		return stamps.DefaultTimeout(v.matcher.proximity.Tick.Seconds())
	}
	need := v.needOf(sub, v.describe(d.Input))
	need.First = max(need.First, health.FirstTimeout)
	return max(input.MinTimeout, d.Timeout(need))
}

// toleratedBeforeTest is toleratedSilence for the reading or tick that is being tested.
func (v *evaluator) toleratedBeforeTest(sub *Subscription) float64 {
	d := v.testedDevice()
	if d != nil && d.Kind == view.KindPosition && posereport.HasRested(d.Input, v.env.Prev.Position, v.env.Position) {
		return math.Inf(1)
	}
	return v.toleratedSilence(sub, d)
}

// followGaps restarts a `for` that is still waiting, if no test has confirmed its condition for too long.
func (v *evaluator) followGaps(sub *Subscription, st *state, time float64, truth bool) {
	silence := time - st.confirmedAt
	if st.holds && st.isConfirmed && silence > input.MinTimeout && !temporal.Tolerates(sub.Spec.For, silence) {
		timeout := v.toleratedBeforeTest(sub)
		if !truth { // another device keeps the state true
			timeout = v.toleratedSilence(sub, v.stampLog().Find(st.confirmedBy))
		}
		if silence > timeout {
			st.since = time
		}
	}
	if truth {
		st.isConfirmed = true
		st.confirmedAt = time
		st.confirmedBy = v.testedID()
	}
}

// noteGap precedes a sample of x and y at a time in µs. It interrupts the window if earlier samples are missing.
func (h *history) noteGap(w *temporal.Window, s *series, t, x, y float64) {
	if h.isRecovering && !s.Started() {
		s.doubtPast(w, t)
	}
	silence := t - s.Latest()
	// The first sample may bear the stamp of a device that lags, so the time after it is no gap.
	hasRun := s.Span(s.Latest()) > 0
	if hasRun && silence > temporal.Micros(input.MinTimeout) {
		if timeout := temporal.Micros(h.eval.toleratedBeforeTest(h.entry.sub)); silence > timeout {
			s.NoteGap(w, t, timeout)
		}
	}
	beginsLate := s.lacksLatest && !hasRun
	if beginsLate && w.Function == temporal.Historically && !isUnbounded(w) { // one sample would make it true
		s.Interrupt(t + w.Far - 1)
	}
	s.lacksLatest = false
	decidesSince := x == 0 || y != 0 && w.Near == 0
	if w.Function == temporal.Since && decidesSince {
		s.EndInterruption()
	}
}

// presentSeries returns the series that an operator uses for the Env's readings. It returns nil at the memory limit.
func (h *history) presentSeries(operator int) *series {
	var room [4]deviceID
	return h.open(operator, h.devices(room[:0], operator, &h.eval.env))
}

// omitSample takes the place of add for a sample that is unknown.
func (h *history) omitSample(operator int) {
	if s := h.presentSeries(operator); s != nil {
		s.lacksLatest = true
	}
}

// addBound is add for a sample that only bounds the window's value.
func (h *history) addBound(operator int, x float64) {
	h.add(operator, x, 0)
	if s := h.presentSeries(operator); s != nil {
		s.Interrupt(s.Latest() + h.operators[operator].Window.Far)
	}
}

// Gap tells a condition whether an operator's window lacks samples, and returns temporal.Window.Neutral.
// A window that is still filling has no value, except as the sample of another.
func (h *history) Gap(operator int, e *condition.Env, isSampling bool) (neutral float64, found bool) {
	var room [4]deviceID
	devices := h.devices(room[:0], operator, e)
	w := &h.operators[operator].Window
	s := h.find(operator, devices)
	t := h.time(devices, e)
	mustFill := w.Function <= temporal.Moved && !isSampling
	switch {
	case mustFill && (s == nil || !s.Filled(w, t)):
		return math.NaN(), true
	case s == nil:
		return w.Neutral(), h.isRecovering && w.Function != temporal.Age
	}
	return w.Neutral(), s.lacksLatest || s.IsInterrupted(t)
}
