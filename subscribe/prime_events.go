package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/internal/eventtime"
	"callboard/subscribe/view"
)

// PrimeEvents tests the "change" subscriptions that have had no test on the latest readings, if the
// next may not come for hours: their inputs all report only changes, or the simulator is paused.
// Like a retest, it calls SessionConfig.Retested.
func (s *Session) PrimeEvents() {
	s.begin()
	defer s.end()
	s.primeEvents(s.Inputs().Paused())
}

func (s *Session) primeEvents(anyInput bool) {
	events := &s.feed.health.Events
	var waiting []*entry
	for e, st := range s.policies.states { // emit sorts
		isUntested := e.sub.tellsFalse() && !st.told && !e.sub.OnTicks() && !s.index.over(e)
		if isUntested && (anyInput || e.sub.Kinds()&events.Kinds != 0 && e.sub.eachEventInput(events, func(*eventtime.Input) {})) {
			waiting = append(waiting, e)
		}
	}
	if len(waiting) == 0 {
		return
	}
	s.retester.invalidate()
	s.eval.seed(&s.load, slices.DeleteFunc(slices.Clone(s.eval.histories), func(h *history) bool { return !slices.Contains(waiting, h.entry) }))
	devices := s.eval.robot.Reporting()
	due := map[*player.Device][]found{}
	for _, e := range waiting {
		s.prime(e, devices, due)
	}
	for _, d := range devices {
		if len(due[d]) == 0 {
			continue
		}
		a := s.eval.robot.Last(d.Addr)
		s.eval.see(a)
		s.found = due[d]
		s.emit(a)
		if s.config.Retested != nil {
			s.config.Retested(a)
		}
	}
}

// eachEventInput calls do for each device whose readings test a condition, and reports whether all of
// them report only changes.
func (s *Subscription) eachEventInput(events *eventtime.Inputs, do func(*eventtime.Input)) bool {
	sight := events.Sources()
	return !slices.ContainsFunc(sight.Devices, func(d view.Source) bool {
		if !d.Read || !s.wantsSource(d) || !s.NeedsDevice(sight, d) {
			return false
		}
		in := events.Named(d.Name)
		if in != nil {
			do(in)
		}
		return in == nil
	})
}
