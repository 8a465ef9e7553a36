package subscribe

import (
	"cmp"
	"math"
	"slices"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/internal/temporal"
	"callboard/subscribe/view"
)

// skipRecovery is the progress of a history whose windows reach into a skip. Its expression has no value
// meanwhile. The operators recover one after another, because each may sample those before it.
type skipRecovery struct {
	operator int     // the first that has not recovered
	since    float64 // s on the robot's clock, from when that has seen all samples
	started  bool    // a test has set since; before, it is only a lower bound
}

// releaseWindows drops all samples except those of age, which must go on counting if no reading follows.
func (h *history) releaseWindows() {
	before := h.series
	h.release()
	for operator, list := range before {
		if h.operators[operator].Window.Function != temporal.Age {
			continue
		}
		for _, old := range list {
			if kept := h.open(operator, old.devices); kept != nil {
				*kept = old
			}
		}
	}
}

// seedAges has age count from the latest readings, including those of devices that have fallen silent.
func (v *evaluator) seedAges(all []*history, devices []player.Addr) {
	var latest []view.Arrival
	for _, addr := range devices {
		if a := v.robot.Last(addr); a != nil {
			latest = append(latest, *a)
		}
	}
	slices.SortStableFunc(latest, func(a, b view.Arrival) int { return cmp.Compare(a.Steady()+a.Offset, b.Steady()+b.Offset) })
	for i := range latest {
		v.see(&latest[i])
		for _, h := range all {
			for operator := range h.operators {
				if h.operators[operator].Aged != 0 && h.exceeded == "" {
					h.sampleOperator(operator, &latest[i], false)
				}
			}
		}
	}
}

// postponeRecovery keeps windows from counting as filled until beginRecovery. Sampling the latest
// readings meanwhile gives no operator a wrong sample that it would never forget.
func (h *history) postponeRecovery() { h.recovery = &skipRecovery{since: math.Inf(1)} }

// beginRecovery makes a history blind that has missed samples.
func (h *history) beginRecovery() {
	h.recovery = &skipRecovery{since: math.Inf(-1)}
	events := &h.eval.inputs.Events
	for _, in := range events.All { // retests begin at the last event, which may be long ago
		if !in.Steady {
			h.recovery.since = max(h.recovery.since, in.Time()+events.Age(in, events.Now()))
		}
	}
	h.eval.lacks.MarkChanged()
}

func (h *history) endRecovery() {
	if h.recovery != nil {
		h.recovery = nil
		h.eval.lacks.MarkChanged()
	}
}

// advanceRecovery takes the time of the session's current reading.
func (h *history) advanceRecovery() {
	r := h.recovery
	now := h.eval.env.Time + h.eval.env.Offset
	if !r.started {
		r.since = max(r.since, now)
		r.started = true
	}
	for r.operator < len(h.operators) && h.hasRecovered(r.operator, temporal.Micros(now-r.since)) {
		r.operator++
		r.since = max(r.since, now)
	}
	if r.operator == len(h.operators) {
		h.endRecovery()
	}
}

// hasRecovered reports whether an operator's value is independent of the skipped samples, after it
// has seen all samples for some µs.
func (h *history) hasRecovered(operator int, seen float64) bool {
	w := &h.operators[operator].Window
	switch {
	case w.Function == temporal.Age: // the latest reading tells it
		return true
	case !isUnbounded(w):
		return seen >= w.Far
	case h.series == nil || len(h.series[operator]) == 0:
		return false
	}
	for i := range h.series[operator] {
		if !h.series[operator][i].isDecided(w) {
			return false
		}
	}
	return true
}

// withholds reports whether an operator must not sample yet. It would never forget a sample that an
// operator before it has got wrong.
func (h *history) withholds(operator int) bool {
	w := &h.operators[operator].Window
	return operator > h.recovery.operator && w.Function != temporal.Age && isUnbounded(w)
}

func isUnbounded(w *temporal.Window) bool { return math.IsInf(w.Reach(), 1) || math.IsInf(w.Far, 1) }

// isDecided reports whether the samples of an unbounded window give its value, whatever came before them.
func (s *series) isDecided(w *temporal.Window) bool {
	value := s.Value(w, s.Latest())
	switch w.Function {
	case temporal.Elapsed:
		return !math.IsNaN(value)
	case temporal.Historically:
		return value == 0
	case temporal.Since:
		return value != 0 || math.Float64frombits(s.latest[0]) == 0
	}
	return value != 0
}

// isRecovering reports whether a window of an entry's condition reaches into a skip.
func (v *evaluator) isRecovering(e *entry) bool {
	h := v.history(e, e.sub.program.Text())
	return h != nil && h.recovery != nil
}

// testWhileRecovering tests a condition term by term, so that what was read since the skip can decide it.
func (h *history) testWhileRecovering() (bool, error) {
	if h.exceeded != "" {
		return false, nil
	}
	eval := h.eval
	terms := h.track.termsAfterSkip.Load()
	if terms == nil {
		var problem *condition.Error
		terms, problem = eval.matcher.compiler.Terms(h.track.program)
		if problem != nil {
			return false, problem
		}
		h.track.termsAfterSkip.Store(terms)
	}
	eval.env.History = h
	defer func() { eval.env.History = nil }()
	return terms.TestAfterGap(&eval.machine, &eval.env, h.recovery.operator)
}
