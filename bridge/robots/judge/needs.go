package judge

import (
	"math"
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/input/freshness"
	"callboard/subscribe/input/remedy"
	"callboard/subscribe/view"
)

// needs are the inputs of a watch, and when the first of them expires.
type needs struct {
	inputs  []neededInput
	kinds   view.Kinds
	anyOne  bool // it reads none, but only a reading can test it
	missing condition.Lack

	due        float64 // elapsed s; +Inf if none will
	dueInput   *neededInput
	dueFault   input.Fault
	arrivalDue float64 // the same as an arrival time, for a limit on a recording
}

func (n *needs) setDue(elapsed float64, in *neededInput, fault input.Fault) {
	n.due = elapsed
	n.dueInput = in
	n.dueFault = fault
}

type neededInput struct {
	*input.Input
	need   input.Need
	kind   view.Kind
	source *view.Source // nil for ticks
	check  *check       // likewise
}

// check is an input's latest expiry for a need. The watches that have both share it.
type check struct {
	round  uint64 // of the monitor
	expiry input.Expiry

	need   input.Need
	isUsed bool   // need is set
	next   *check // of the same input, for another need
}

// forNeed returns the check of the same input for a need, which it adds if it is new.
func (c *check) forNeed(need input.Need) *check {
	for c.isUsed && c.need != need {
		if c.next == nil {
			c.next = new(check)
		}
		c = c.next
	}
	c.need = need
	c.isUsed = true
	return c
}

func (in *neededInput) lack(fault input.Fault) condition.Lack {
	switch {
	case in.kind == view.KindNearest:
		return condition.Lack{Cause: condition.NoPose}
	case fault == input.Unread:
		return condition.Lack{Cause: condition.NoReading, Of: in.Name, Why: in.source.Problem}
	case fault == input.Stale:
		return condition.Lack{Cause: condition.Stale, Of: in.Name, Why: in.source.Problem}
	}
	return condition.Lack{Cause: condition.Silent, Of: in.Name, Why: in.source.Problem}
}

// findInputs works out which inputs each condition depends on.
func (m *Monitor) findInputs() {
	m.round++
	if m.session == nil || len(m.watches) == 0 {
		return
	}
	all := make([]neededInput, 0, len(m.watches)) // adjacent, because each reading visits them
	checks := make([]check, len(m.supplied.Devices))
	inputs := m.session.Inputs().Inputs()
	byName := make(map[string]*input.Input, len(inputs))
	for _, in := range slices.Backward(inputs) { // the first with a name stays
		byName[in.Name] = in
	}
	for i := range m.watches {
		w := &m.watches[i]
		if w.probe == nil {
			continue
		}
		sub := w.probe.Subscription
		w.needs = needs{missing: sub.Lack(m.name, m.supplied), anyOne: w.limits() && sub.Kinds() == 0, due: math.Inf(1)}
		first := len(all)
		for j, d := range m.supplied.Devices {
			in := byName[d.Name]
			if in != nil && (w.anyOne && d.Topic == "" || sub.NeedsDevice(m.supplied, d)) {
				kind, _ := view.KindNamed(d.Kind)
				need := m.need(w, d)
				all = append(all, neededInput{in, need, kind, &m.supplied.Devices[j], checks[j].forNeed(need)})
				w.kinds |= kind.Set()
			}
		}
		if w.limits() && sub.OnTicks() && !w.lateTicks {
			all = append(all, neededInput{&m.tick, m.need(w, view.Source{}), view.KindNearest, nil, nil})
		}
		w.inputs = all[first:]
	}
}

func (m *Monitor) need(w *watch, d view.Source) input.Need {
	var policy freshness.Policy
	if w.rule != nil {
		policy = w.rule.freshness()
	}
	return policy.Need(d, m.session.Inputs().Server, m.isLive())
}

// needOf implements subscribe.SessionConfig.Need.
func (m *Monitor) needOf(sub *subscribe.Subscription, d view.Source) (input.Need, bool) {
	for i := range m.watches {
		if w := &m.watches[i]; w.rule != nil && w.probe != nil && w.probe.Subscription == sub {
			return m.need(w, d), true
		}
	}
	return input.Need{}, false
}

// refresh reads a watch's supply from the robot's record.
func (m *Monitor) refresh(w *watch) {
	s := supply{up: m.up, connection: m.connection, missing: w.missing}
	w.due = math.Inf(1)
	w.arrivalDue = math.Inf(1)
	for i, inputs := 0, m.decidingInputs(w); i < len(inputs); i++ {
		in := &inputs[i]
		expiry := m.expiry(in)
		switch {
		case expiry.Fault == input.Unread:
			s.unread = in.lack(input.Unread)
		case !expiry.Current() && m.now.elapsed < m.pauseEnd && w.latestSupply().outdated == longPause:
			s.outdated = longPause
			s.markOutdated(in, expiry.Fault)
			if m.pauseEnd < w.due {
				w.setDue(m.pauseEnd, in, expiry.Fault)
			}
		case !expiry.Current() && in.InBurst() && w.latestSupply().outdated == in.lack(input.Silent):
			s.markOutdated(in, input.Silent) // a silence and its backlog are one outage
		case !expiry.Current():
			m.markOutdated(&s, in, expiry.Fault)
		case m.now.elapsed+expiry.Left < w.due:
			w.setDue(m.now.elapsed+expiry.Left, in, expiry.Fault)
		}
		if expiry.Current() && w.limits() && !m.isLive() && in.kind != view.KindNearest {
			record := m.session.Inputs()
			w.arrivalDue = min(w.arrivalDue, record.Arrival()+record.ArrivalExpiry(in.Input, in.need).Left)
		}
	}
	m.deadline = min(m.deadline, w.due)
	w.changeSupply(s, m.now)
}

// decidingInputs returns the inputs that must all be current.
func (m *Monitor) decidingInputs(w *watch) []neededInput {
	if !w.anyOne || len(w.inputs) == 0 {
		return w.inputs
	}
	freshest, longest := 0, math.Inf(-1)
	for i := range w.inputs {
		if expiry := m.expiry(&w.inputs[i]); expiry.Fault != input.Unread && expiry.Left > longest {
			freshest = i
			longest = expiry.Left
		}
	}
	return w.inputs[freshest : freshest+1]
}

func (m *Monitor) expiry(in *neededInput) input.Expiry {
	if in.kind == view.KindNearest {
		m.ticks.Advance(m.tickTime)
		return m.ticks.Expiry(in.Input, in.need)
	}
	if in.Published && in.source.Silent && (in.need.Timeout == 0 || in.Declared.Events) { // its publisher is not alive
		return input.Expiry{Fault: input.Silent}
	}
	if c := in.check; c.round != m.round {
		c.round = m.round
		c.expiry = m.session.Inputs().Expiry(in.Input, in.need)
	}
	return in.check.expiry
}

// markOutdated also names the remedy, if the first fault may be a harmless change.
func (m *Monitor) markOutdated(s *supply, in *neededInput, fault input.Fault) {
	m.noteExpiredGuess(in, fault)
	isFirst := s.outdated.Cause == ""
	s.markOutdated(in, fault)
	switch {
	case !isFirst || fault != input.Stale || s.outdated.Why != "":
	case in.need.Prompt && m.session.Inputs().HasSlowLink():
		s.outdated.Why = "its server has been slow to answer since it connected; if that is normal, raise the rule's timeout, and its distance to match"
	case in.IsOffClock():
		s.outdated.Why = remedy.OffClock(m.name, in.SettingsKey())
	case in.MayHaveLostTime():
		s.outdated.Why = remedy.Late
	}
}

func (s *supply) markOutdated(in *neededInput, fault input.Fault) {
	if s.outdated.Cause == "" {
		s.outdated = in.lack(fault)
	}
	s.outdatedKinds |= in.kind.Set()
}

// expire reports an input that expired before the recorded reading which shows that.
func (m *Monitor) expire(w *watch) {
	at := m.now.after(w.due - m.now.elapsed)
	if in := w.dueInput; in.need.First > 0 && in.need.Timeout == 0 && in.Declared.Period == 0 && in.Period().Seconds() == 0 {
		at = at.after(input.MinTimeout - in.need.First) // it was not merely slow, so it counts as for a limit
	}
	s := w.latestSupply()
	if s.outdated == longPause { // the input has not returned after the pause
		s.outdated = condition.Lack{}
	}
	isPauseAhead := m.pauseEnd-m.now.elapsed > input.LongPause
	if isPauseAhead && s.outdated.Cause == "" {
		s.outdated = longPause
	}
	m.noteExpiredGuess(w.dueInput, w.dueFault)
	s.markOutdated(w.dueInput, w.dueFault)
	w.due = math.Inf(1)
	w.changeSupply(s, at)
	if !w.lateTicks {
		m.report(w, at)
	}
}
