package subscribe

import (
	"maps"

	"callboard/subscribe/view"
)

// watched is an entry that must see the next reading even if it does not
// match: because the condition held, something is due, or (for change) no
// state was told yet. All others see nothing until a reading matches, so that
// subscriptions with triggers cost no more than those without.
type watched struct {
	entry *entry
	state *state
}

// watchFrom watches the entries from a number on that must see readings from
// the beginning. only filters them, unless it is nil.
func (s *Session) watchFrom(first uint64, only func(*entry) bool) {
	for k := range s.index.byKind {
		for _, r := range s.index.byKind[k] {
			r.states.each(first, func(_ uint64, e *entry) {
				st := s.states[e]
				if st == nil {
					st = &state{}
				}
				if !st.settled(&e.sub.Spec) && (only == nil || only(e)) {
					s.states[e] = st
					s.watch(e, st)
				}
			})
		}
	}
}

// watch has an entry see all readings that test it.
func (s *Session) watch(e *entry, st *state) {
	missing := tested(e.program.program) &^ st.watched
	for k := range s.watching {
		if missing.Has(1 << k) {
			s.watching[k] = append(s.watching[k], watched{e, st})
		}
	}
	st.watched |= missing
}

// forget lets go of a state that says no more than its absence.
func (s *Session) forget(e *entry, st *state) {
	if st.watched == 0 && e.sub.Spec.MinInterval <= 0 {
		delete(s.states, e)
	}
}

// restart resets the policies and histories of the entries that the session owns at present.
func (s *Session) restart() {
	s.resetHistories()
	maps.DeleteFunc(s.states, func(e *entry, _ *state) bool { return s.owns(e) })
	for k := range s.watching {
		if (k == int(view.KindNearest)) != (s.ahead != nil) {
			continue
		}
		clear(s.watching[k])
		s.watching[k] = s.watching[k][:0]
	}
	s.watchFrom(0, s.owns)
}

// watchers has those that watch see a reading, unless they have seen it.
func (s *Session) watchers(k int, a *view.Arrival) {
	list := s.watching[k]
	left := list[:0]
	for _, w := range list {
		st := w.state
		if !s.index.over(w.entry) {
			if st.reading != s.reading && !s.load.skips(w.entry) && s.tests(w.entry.sub, a) {
				s.step(w.entry, st, a, s.verdict(w.entry).truth)
			}
			s.load.lapEntry(w.entry)
			if !st.settled(&w.entry.sub.Spec) {
				left = append(left, w)
				continue
			}
		}
		st.watched &^= 1 << k
		s.forget(w.entry, st)
	}
	clear(list[len(left):])
	s.watching[k] = left
}
