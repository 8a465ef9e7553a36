package query

import (
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// moment keeps what one robot's conditions and rules were at the end of the range, since the
// session reads on. It is nil if the range has no end, and its methods then do nothing.
type moment struct {
	subjects   []subject // the subscriptions, then the rules
	guesses    []subscribe.Guess
	wasUp      bool
	base       view.Position
	hasBase    bool
	isRepeated bool // the clock has been reset into the range, and the rest is skipped
}

// subject is the explanation of one condition or rule.
type subject struct {
	explanation subscribe.Explanation
	err         error
	explainedAt float64 // s, by the input record

	isMatch     bool   // it is of a match that has the moment's own stamp, so nothing replaces it
	isOvertaken bool   // a reading after the moment has tested the condition
	held        bool   // at the latest reading
	matches     uint64 // likewise
}

func (m *moment) repeats() bool { return m != nil && m.isRepeated }

// capture explains everything, some seconds after the robot's latest message.
func (m *moment) capture(r *Robot, waited float64) {
	if m == nil {
		return
	}
	_, hasReading := r.session.Clock()
	m.wasUp = r.up && (hasReading || r.cutoff.isEmpty) // a new connection begins with its first reading
	m.base, m.hasBase = r.session.BaseReading()
	m.guesses = RuleGuesses(r.Core())
	m.hasBase = m.hasBase && !r.judged.HasBaseExpired(waited)
	for i := range m.subjects {
		s := &m.subjects[i]
		if s.isMatch {
			continue
		}
		s.isOvertaken = false
		s.update(r, i)
		if r.query.config.Coverage {
			addSilence(&s.explanation, waited, r.stateOf(i).Lack)
		}
	}
}

// update explains the latest readings. With several devices of a kind, those can form a combination
// that the matcher has not tested. If that contradicts the matcher, the earlier explanation stays.
func (s *subject) update(r *Robot, index int) {
	latest, err := r.explainNow(index)
	now, _ := r.session.Inputs().Now()
	elapsed := now - s.explainedAt
	s.explainedAt = now
	if r.query.config.Explains && index < len(r.held) && !s.isMatch {
		holds := r.isInEpisode(index)
		if hasValue(latest, !holds) && hasValue(s.explanation, holds) {
			addSilence(&s.explanation, elapsed, condition.Lack{})
			return
		}
	}
	s.explanation = latest
	s.err = err
}

func hasValue(x subscribe.Explanation, value bool) bool { return x.Value != nil && *x.Value == value }

// addSilence ages an explanation by seconds without a message, after which the judge has found a lack.
func addSilence(x *subscribe.Explanation, seconds float64, lack condition.Lack) {
	isSilent := lack.Cause == condition.Silent || lack.Cause == condition.Stale
	for i := range x.Terms {
		term := &x.Terms[i]
		term.Age += seconds
		mayReadIt := term.Device == lack.Of || term.Device == "" && term.Inputs != 0
		if isSilent && seconds > 0 && mayReadIt {
			term.Value = nil
			term.Operands = nil
			term.Lack = lack
			x.Value = nil
		}
	}
}

// observe takes a reading that has been tested.
func (m *moment) observe(r *Robot, a *view.Arrival) {
	if m == nil || !r.query.config.Explains || a.Kind == view.KindNearest {
		return
	}
	reading := *a
	defer func() { *a = reading }() // explanations reuse it
	for i := range m.subjects {
		s := &m.subjects[i]
		if s.isMatch || r.query.all[i].OnTicks() {
			continue
		}
		if s.isDecidedBy(r, i, &reading) {
			s.update(r, i)
		}
	}
	if r.cutoff.isPassed && reading.IsBase() && !r.hides(reading.Time) {
		m.base, m.hasBase = r.session.BaseReading()
	}
}

// isDecidedBy takes a reading, and reports whether its test may be the one to explain.
func (s *subject) isDecidedBy(r *Robot, index int, a *view.Arrival) bool {
	if rule := index - len(r.query.subs); rule >= 0 {
		s.isMatch = r.searched.endsAt(a.Time) && r.judged.RoseAt(rule, a)
		return s.isMatch
	}
	count := r.tally.Conditions[index]
	s.isMatch = count.Notifications > s.matches && r.searched.endsAt(r.notified[index].latest)
	s.matches = count.Notifications
	hasChanged := r.isInEpisode(index) != s.held
	s.held = r.isInEpisode(index)

	kinds := r.query.subs[index].Kinds()
	isTested := kinds == 0 || kinds.Has(a.Kind.Set())
	if r.hides(a.Time) {
		s.isOvertaken = s.isOvertaken || isTested
		return s.isMatch
	}
	isNearEnd := r.cutoff.isPassed || a.Time >= r.searched.to-input.MaxLag
	return s.isMatch || isNearEnd && (hasChanged || isTested && !s.isOvertaken)
}
