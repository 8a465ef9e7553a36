package subscribe

import (
	"slices"

	"callboard/subscribe/condition"
	"callboard/subscribe/input"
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

// hasRested reports whether the tested reading is of a base that was parked for some seconds, in which
// no other device of some kinds was due.
func (v *evaluator) hasRested(sub *Subscription, kinds view.Kinds, silence float64) bool {
	base := v.testedDevice()
	if base == nil || base.Kind != view.KindPosition || !base.WasSilentFor(silence) {
		return false
	}
	log := v.stampLog()
	for i := range log.Devices {
		d := &log.Devices[i]
		isRead := d.Kind != view.KindPosition && kinds.Has(d.Kind.Set())
		if isRead && d.Kind == view.KindTopic {
			source := v.describe(d.Input)
			isRead = slices.ContainsFunc(sub.program.Topics(), source.HasTopic)
		}
		if isRead && silence > v.toleratedSilence(sub, d) {
			return false
		}
	}
	return posereport.HasRested(base.Input, v.env.Prev.Position, v.env.Position)
}

// followGaps restarts a `for` that is still waiting, if no test has confirmed its condition for too long.
func (v *evaluator) followGaps(sub *Subscription, st *state, time float64, truth bool) {
	silence := time - st.confirmedAt - st.confirmedLeads.Of(v.tested)
	hasGap := st.holds && st.isConfirmed && v.isUnconfirmed(sub, st, silence, truth)
	if hasGap {
		st.since = time
	}
	if hasGap || !st.holds {
		v.noteLeads(&st.sinceLeads, sub, time)
	}
	if !truth {
		return
	}
	st.isConfirmed = true
	st.confirmedAt = time
	st.confirmedArrival = v.inputs.Robot.Inputs().Arrival()
	st.confirmedBy = v.tested
	v.noteLeads(&st.confirmedLeads, sub, time)
}

func (v *evaluator) noteLeads(leads *stamps.Leads, sub *Subscription, time float64) {
	leads.Note(v.stampLog(), v.tested, time, sub.policyTime)
}

// isUnconfirmed reports whether the seconds since the latest true test of a state are a gap.
func (v *evaluator) isUnconfirmed(sub *Subscription, st *state, silence float64, truth bool) bool {
	if silence <= input.MinTimeout || temporal.Tolerates(sub.Spec.For, silence) {
		return false
	}
	silent := v.testedDevice()
	if !truth { // another device keeps the state true
		silent = v.stampLog().Find(st.confirmedBy)
		if silent == nil {
			return false
		}
	}
	timeout := v.toleratedSilence(sub, silent)
	return silence > timeout && !v.hasRested(sub, sub.stepKinds(), silence) && !v.mayBeClockStep(sub, st, timeout)
}

// mayBeClockStep reports whether a live limit's readings have kept arriving while their stamps have leapt.
// The limit has not been blind then, so a new `for` would let its robot drive on.
func (v *evaluator) mayBeClockStep(sub *Subscription, st *state, timeout float64) bool {
	record := v.inputs.Robot.Inputs()
	return record.Live && record.Arrival()-st.confirmedArrival <= timeout && v.needOf(sub, view.Source{}).Prompt
}

// noteGap precedes a sample of x and y at a time in µs. It interrupts the window if earlier samples are missing.
func (h *history) noteGap(operator int, s *series, t, x, y float64) {
	w := &h.operators[operator].Window
	if h.isRecovering && !s.Started() {
		s.doubtPast(w, t)
	}
	since := s.Latest()
	readsBase := h.operators[operator].Kinds.Has(view.KindPosition.Set())
	if s.isHeld && readsBase && h.eval.tested.Kind == view.KindPosition { // the base may not have been parked after all
		since = s.sampledAt
	}
	hasRun := s.Span(s.Latest()) > 0
	switch {
	case s.pause != notPaused:
		s.endPause(w, t)
	case !s.Started() || t-since <= temporal.Micros(input.MinTimeout):
	case hasRun:
		h.followSilence(operator, s, since, t)
	case !h.servesLimit():
		h.followFirstSilence(operator, s, since, t)
	}
	beginsLate := s.lacksLatest && !hasRun
	if beginsLate && w.Function == temporal.Historically && !isUnbounded(w) { // one sample would make it true
		s.Interrupt(t + w.Far - 1)
	}
	s.lacksLatest = false
	decidesSince := x == 0 || y != 0 && w.Near == 0
	if w.Function == temporal.Since && decidesSince {
		s.EndInterruption()
		s.isRefilling = false
	}
	if w.Function == temporal.Elapsed && x != 0 || w.Function == temporal.Age && y != temporal.Unread {
		s.lapse = temporal.Lapse{}
		s.EndInterruption()
	}
}

// followSilence takes a time without samples, in µs, that the tested reading ends.
func (h *history) followSilence(operator int, s *series, from, to float64) {
	eval := h.eval
	w := &h.operators[operator].Window
	timeout := temporal.Micros(eval.toleratedSilence(h.entry.sub, eval.testedDevice()))
	switch {
	case to-from <= timeout:
	case eval.hasRested(h.entry.sub, h.operators[operator].Kinds, (to-from)/1e6):
		h.hold(operator, s, eval.env.Time+eval.env.Offset-instant)
	case w.Function == temporal.Elapsed:
		s.lapse.Take(from, to)
	default:
		s.NoteGap(w, from, to, timeout)
	}
}

// followFirstSilence is followSilence for the time after the first sample. That may bear the stamp of
// a device that lags, so the time is no gap. But it does not fill a window either.
func (h *history) followFirstSilence(operator int, s *series, from, to float64) {
	eval := h.eval
	o := &h.operators[operator]
	isLong := to-from > temporal.Micros(eval.toleratedSilence(h.entry.sub, eval.testedDevice()))
	if isLong && !temporal.Tolerates(o.Window.Far-o.Window.Near, to-from) && !eval.hasRested(h.entry.sub, o.Kinds, (to-from)/1e6) {
		s.refill(&o.Window, to)
	}
}

// presentSeries returns the series that an operator uses for the Env's readings. It returns nil at the memory limit.
func (h *history) presentSeries(operator int) *series {
	var room [4]deviceID
	return h.open(operator, h.devices(room[:0], operator, &h.eval.env))
}

// omitSample takes the place of add for a sample that is unknown, for a reason of package temporal.
func (s *series) omitSample(reason error) {
	if reason == temporal.ErrFilling {
		s.pause = awaitsArgument
	} else {
		s.lacksLatest = true
	}
}

// postponeSample takes the place of add while the rest of a step is due. If the step ends a gap, the
// trigger every must not see the window before that is noted.
func (h *history) postponeSample(operator int) {
	eval := h.eval
	var room [4]deviceID
	s := h.find(operator, h.devices(room[:0], operator, &eval.env))
	if s == nil || !s.Started() {
		return
	}
	w := &h.operators[operator].Window
	silence := h.time(s.devices, &eval.env) - s.Latest()
	mayBeGap := silence > temporal.Micros(input.MinTimeout) && !temporal.Tolerates(w.Far-w.Near, silence)
	if mayBeGap && silence > temporal.Micros(eval.toleratedSilence(h.entry.sub, eval.testedDevice())) {
		s.lacksLatest = true
	}
}

// doubtedUntil returns the time in µs up to which a bias, a lapse or a refill leaves the window open, or -Inf.
func (s *series) doubtedUntil() float64 {
	until := max(s.bias.Until(), s.lapse.Until())
	if s.isRefilling {
		return max(until, s.refilledAt-1)
	}
	return until
}

// addBiased is add for a sample that a missing robot could lower, or else raise.
func (h *history) addBiased(operator int, x float64, isTooHigh bool) {
	if s := h.presentSeries(operator); s != nil {
		if s.bias == nil {
			s.bias = temporal.NewBias()
		}
		timeout := temporal.Micros(h.eval.toleratedSilence(h.entry.sub, nil))
		s.bias.Take(&s.Series, &h.operators[operator].Window, h.time(s.devices, &h.eval.env), timeout, isTooHigh)
	}
	h.add(operator, x, 0)
}

// Gap tells a condition whether missing samples could change an operator's value, and returns its bounds.
func (h *history) Gap(operator int, e *condition.Env, isSampling bool) (bounds temporal.Bounds, found bool) {
	var room [4]deviceID
	devices := h.devices(room[:0], operator, e)
	w := &h.operators[operator].Window
	s := h.find(operator, devices)
	t := h.time(devices, e)
	if s == nil {
		s = new(series)
		s.lacksLatest = h.isRecovering && w.Function != temporal.Age
	}
	bounds, found = s.gapBounds(w, t)
	if h.waitsForWindows() || isSampling && !h.servesLimit() { // a selection's windows take the samples that a condition's would
		bounds, found = s.withFilling(w, t, bounds, found)
	}
	if w.Function <= temporal.Moved && (found || !isSampling) && !s.Filled(w, t) { // an outer window samples it as NaN
		withoutValue := temporal.Unbounded()
		withoutValue.IsFilling = bounds.IsFilling
		return withoutValue, true
	}
	return bounds, found && !bounds.Fixes(s.Value(w, t))
}

// gapBounds is Gap without regard to filling, at a time in µs.
func (s *series) gapBounds(w *temporal.Window, t float64) (temporal.Bounds, bool) {
	hasGap := s.lacksLatest || s.pause == afterOutage || s.IsInterrupted(t)
	if lapsed, hasLapsed := s.lapse.At(t); hasLapsed && !hasGap {
		return lapsed, true
	}
	biased, isBiased := s.bias.At(&s.Series, t)
	switch {
	case !isBiased:
		return temporal.BoundsOf(w), hasGap
	case hasGap:
		return biased.Union(temporal.BoundsOf(w)), true
	}
	return biased, true
}
