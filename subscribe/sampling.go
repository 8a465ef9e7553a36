package subscribe

import (
	"math"

	"callboard/subscribe/condition"
	"callboard/subscribe/internal/temporal"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// takeHistories gives each temporal entry of a new snapshot its histories, and
// releases those of entries that have ended.
func (s *Session) takeHistories() {
	if len(s.histories) == 0 && s.index.snapshot.temporal == 0 {
		return
	}
	type identity struct {
		origin uint32
		track  *track
	}
	old := make(map[identity]*history, len(s.histories))
	for _, h := range s.histories {
		old[identity{h.entry.origin, h.track}] = h
	}
	s.histories, s.historyAt = nil, map[*entry]int{}
	var initial []*history
	add := func(_ uint64, e *entry) {
		if _, seen := s.historyAt[e]; seen {
			return
		}
		s.historyAt[e] = len(s.histories)
		for _, t := range e.sub.tracks {
			h := old[identity{e.origin, t}]
			if delete(old, identity{e.origin, t}); h == nil {
				h = &history{session: s, track: t, operators: t.program.Operators()}
				if s.config.Initial && e.sub.Initial() && !e.sub.OnTicks() {
					initial = append(initial, h)
				}
			}
			h.entry = e
			s.histories = append(s.histories, h)
		}
	}
	for k := range s.index.byKind {
		for _, r := range s.index.byKind[k] {
			r.temporal.each(0, add)
		}
	}
	for _, h := range old {
		h.release()
		h.endRecovery()
	}
	s.seed(initial)
}

// seed samples the latest readings, on which initial subscriptions are tested.
func (s *Session) seed(all []*history) {
	if len(all) == 0 {
		return
	}
	devices := s.robot.Reporting()
	for i, d := range devices {
		a := s.robot.Last(d.Addr)
		s.see(a)
		for _, h := range all {
			h.sample(a, i == len(devices)-1)
			s.load.lapEntry(h.entry)
		}
	}
}

// resetHistories forgets the samples of the entries that the session owns at present.
func (s *Session) resetHistories() {
	for _, h := range s.histories {
		if s.owns(h.entry) {
			h.restart()
		}
	}
}

// sample updates all histories with a reading, before any condition is tested on it.
func (s *Session) sample(a *view.Arrival) {
	if len(s.histories) == 0 {
		return
	}
	s.see(a)
	for _, h := range s.histories {
		if s.owns(h.entry) {
			h.sample(a, true)
			s.load.lapEntry(h.entry)
		}
	}
}

// sample updates the operators, innermost first. current is false for a reading
// that is older than the history, from which age must not count.
func (h *history) sample(a *view.Arrival, current bool) {
	if math.IsNaN(a.Time) || math.IsInf(a.Time, 0) || h.session.load.skips(h.entry) {
		return
	}
	s, sub := h.session, h.entry.sub
	s.seeAs(sub, a)
	s.env.History = h
	for i := 0; i < len(h.operators) && h.exceeded == ""; i++ {
		switch o := &h.operators[i]; {
		case !o.Every && !o.Kinds.Has(a.Kind.Set()), o.Kinds.Has(view.KindNearest.Set()):
		case a.IsOtherTopic(o.Topics) && (!o.Every || sub.ignoresTopic(a)):
		case !o.Base || s.robot.Positions() < 2:
			h.sampleOperator(i, a, current)
		default:
			if b := s.robot.Rebase(a, s.robot.Base(sub.wantsDevice)); a.Kind != view.KindPosition || b.IsBase() {
				s.see(b)
				h.sampleOperator(i, b, current)
				s.see(a)
			}
		}
	}
	if len(h.operators) > 1 && h.polling.reading == 0 {
		h.resample()
	}
	if h.recovery != nil && !sub.OnTicks() {
		h.advanceRecovery()
	}
	h.reportExceeded()
}

// reportExceeded notifies the owner, once, that a memory limit was reached.
func (h *history) reportExceeded() {
	s, sub := h.session, h.entry.sub
	if sub.isArgument {
		return
	}
	if h.exceeded != "" {
		s.lacks.NoteFailure(h.track.program, func() string { return h.exceeded })
	}
	if h.exceeded != "" && !s.mute && s.config.Failed != nil && (s.config.FailsEach || h.entry.report(reportedCost)) {
		s.counts.failures++
		s.config.Failed(Failure{Key: h.entry.key, ID: sub.Spec.ID, Message: h.exceeded, Code: protocol.TooCostly, Time: s.env.Time})
	}
}

func (h *history) sampleOperator(i int, a *view.Arrival, current bool) {
	s, o := h.session, &h.operators[i]
	if o.Aged != 0 {
		isAged := o.Aged.Has(a.Kind.Set()) && !a.IsOtherTopic(o.Topics) && h.selects(a, o.Aged)
		if isAged && !s.feed.repeatsEvents {
			h.add(i, 0, 0)
		} else if current && h.find(i, nil) == nil {
			h.add(i, 0, temporal.Unread)
		}
		return
	}
	// A device with a series of its own cannot disturb the selected ones.
	if o.Kinds != a.Kind.Set() && !h.selects(a, o.Kinds) {
		return
	}
	if a.HasSeveralScanners() && h.skipsSample(o, a) {
		return
	}
	if !o.Ready(&s.env) {
		if x, ok := o.Decides(&s.machine, &s.env); ok {
			h.add(i, x, 0)
		}
		return
	}
	x, y, err := o.Sample(&s.machine, &s.env)
	if err != nil {
		s.counts.failures++
		s.lacks.NoteFailure(h.track.program, err.Error)
		s.failed(h.entry, err.Error())
	}
	h.add(i, x, y)
}

// selects reports whether a reading counts for an operator on some kinds. If the
// subscription selects no device of those kinds, all of them count, just as a
// condition sees their latest readings.
func (h *history) selects(a *view.Arrival, kinds view.Kinds) bool {
	sub := h.entry.sub
	return a.Kind == view.KindNearest || sub.wantsArrival(a) || kinds.Has(a.Kind.Set()) && !h.session.robot.Selects(kinds, sub.wantsDevice)
}

// history returns the history of one of an entry's expressions, or nil.
func (s *Session) history(e *entry, text string) *history {
	if at, ok := s.historyAt[e]; ok {
		if i := e.sub.track(text); i >= 0 {
			return s.histories[at+i]
		}
	}
	return nil
}

// recall lets one of an entry's programs see its history. Without a complete
// history, a temporal program is not ready.
func (s *Session) recall(e *entry, p *condition.Program) {
	if !e.sub.temporal() {
		return
	}
	s.env.History = nil
	if h := s.history(e, p.Text()); h != nil && h.exceeded == "" && h.recovery == nil {
		s.env.History = h
	}
}

// verdict evaluates an entry's condition. Entries with the same temporal condition
// began at different times, so they cannot share a result.
func (s *Session) verdict(e *entry) result {
	p := e.program
	if p.program.Operators() == nil {
		return s.evaluate(p)
	}
	s.recall(e, p.program)
	truth, err := p.program.Test(&s.machine, &s.env, p.slots)
	if s.env.History == nil && s.isRecovering(e) {
		h := s.history(e, p.program.Text())
		if err == nil && !truth {
			truth, err = h.testWhileRecovering()
		}
		h.holds = truth
		h.isWithheld = false
	}
	if err != nil {
		s.counts.failures++
		s.lacks.NoteFailure(e.sub.program, err.Error)
		s.failed(e, err.Error())
	}
	if h, ok := s.env.History.(*history); ok {
		h.holds = truth
		h.isWithheld = false
	}
	return result{truth: truth}
}

// temporalGroup tests a reading against each entry with one temporal condition.
func (s *Session) temporalGroup(g *group, a *view.Arrival) {
	test := func(e *entry) {
		if !s.load.skips(e) && s.tests(e.sub, a) && s.verdict(e).truth {
			s.match(e, a)
		}
		s.load.lapEntry(e)
	}
	g.plain.each(test)
	g.state.each(test)
}

// History returns the history of a selected expression, for evaluating it in
// SessionConfig.Observe. It returns nil if there is none.
func (s *Session) History(key Key, text string) condition.History {
	for _, h := range s.histories {
		if h.entry.key == key && h.track.program.Text() == text && h.exceeded == "" {
			return h
		}
	}
	return nil
}
