package judge

import (
	"math"

	"callboard/subscribe"
	"callboard/subscribe/view"
)

// leadIn is the part of a recording before the range that is judged. Its readings are tested as
// usual, so that states and windows are those of the whole recording. Only its time and its
// findings do not count. A clock that is reset can return to it.
type leadIn struct {
	from  float64 // s, the reading time at which the range begins
	first float64 // s, the lowest stamp that counts as that time; -Inf: there is no lead-in

	spans  []elapsedSpan
	isOpen bool // the last span reaches the present
}

// elapsedSpan is an interval of elapsed time, in s.
type elapsedSpan struct{ start, end float64 }

// SkipBefore makes the judge leave out what precedes a reading time in s. Stamps from first on count
// as that time. A rule that is true then is taken to become true then.
func (r *Robot) SkipBefore(from, first float64) {
	r.monitor.leadIn = leadIn{from: from, first: first}
}

// covers reports whether a reading time is before the range.
func (l *leadIn) covers(time float64) bool { return time < l.first }

// isPassedBy reports whether a reading time is after the start of the range, and does not count as it.
func (l *leadIn) isPassedBy(time float64) bool { return time > l.from+(l.from-l.first) }

// follow takes a step of the monitor's time, which begins at an elapsed time.
func (l *leadIn) follow(start float64, now instant) {
	isEarly := l.covers(now.shown)
	if isEarly && !l.isOpen {
		l.spans = append(l.spans, elapsedSpan{start, start})
	}
	if isEarly || l.isOpen {
		last := &l.spans[len(l.spans)-1]
		last.end = max(last.end, now.elapsed-max(0, now.shown-l.from))
	}
	l.isOpen = isEarly
}

// length returns the elapsed seconds that were before the range.
func (l *leadIn) length() (seconds float64) {
	for _, s := range l.spans {
		seconds += s.end - s.start
	}
	return seconds
}

// counted returns the seconds between two elapsed times that are in the range.
func (l *leadIn) counted(start, end float64) float64 {
	seconds := end - start
	for _, s := range l.spans {
		seconds -= max(0, min(end, s.end)-max(start, s.start))
	}
	if l.isOpen {
		seconds -= max(0, end-max(start, l.spans[len(l.spans)-1].end))
	}
	return seconds
}

// noteProven precedes a change of a watch's state at a reading time, or the end of the run.
func (w *watch) noteProven(next State, time float64) {
	l := w.leadIn
	isCarriedIn := w.isProvenEarly && l.isPassedBy(time)
	w.isProvenEarly = next.Proven() && l.covers(time)
	switch {
	case w.heldInSight:
	case isCarriedIn:
		w.heldInSight = true
		w.firstHeldAt = l.from
	case next.Proven() && !l.covers(time):
		w.heldInSight = true
		w.firstHeldAt = time
	}
}

// heldAt returns the earliest time in the range at which a rule's condition held, or nil. One that became
// true earlier counts from when readings prove it in the range.
func (r *Robot) heldAt(rule int) *float64 {
	held := r.findings[rule].held
	w := &r.monitor.watches[rule]
	if len(w.leadIn.spans) > 0 && w.heldInSight && (held == nil || w.firstHeldAt < *held-simultaneous) {
		return new(round(w.firstHeldAt))
	}
	return held
}

// endLeadIn counts the states that were proven before the range, and have not changed since.
func (m *Monitor) endLeadIn() {
	for i := range m.watches {
		if w := &m.watches[i]; w.isProvenEarly && !m.leadIn.covers(m.now.shown) {
			w.noteProven(State{}, math.Inf(1))
		}
	}
}

// earlySample is a measure's value at the last message of a topic before the range.
type earlySample struct {
	topic string // the absolute name; "": there is no sample
	value float64
}

// keepEarlySamples takes a reading or tick before the range.
func (r *Robot) keepEarlySamples(a *view.Arrival) {
	for i := range r.criteria.measures {
		m := &r.criteria.measures[i]
		if !samples(m.program, a) || !subscribe.MatchesAny(m.Robots, r.name) {
			continue
		}
		r.meters[i].early = earlySample{}
		if a.Kind == view.KindTopic {
			r.see(a)
			r.meters[i].early = earlySample{a.Device.Annotation.Topic.Name, r.evaluate(i)}
		}
	}
}

// countEarlySamples counts the values of event topics at the start of the range, where they still stand.
// It takes a reading or tick in the range, which replaces such a value if it is at the very start.
func (r *Robot) countEarlySamples(a *view.Arrival) {
	from := r.monitor.leadIn.from
	for i := range r.meters {
		early := r.meters[i].early
		if early.topic == "" {
			continue
		}
		r.meters[i].early = earlySample{}
		if !r.monitor.leadIn.isPassedBy(a.Time) && samples(r.criteria.measures[i].program, a) {
			continue
		}
		in := r.session.Inputs().Find(view.TopicInput(early.topic))
		if in != nil && !in.IsStream() && r.isWarm(i, from) {
			r.countSample(i, from, early.value)
		}
	}
}
