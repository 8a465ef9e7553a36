package subscribe

import (
	"maps"
	"math/bits"
	"slices"

	"callboard/subscribe/internal/immutable"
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

// policyStates are the states of the policies on one robot.
type policyStates struct {
	states   map[*entry]*state
	endedAt  uint64              // ended entries when the states were swept last
	watching [allKinds][]watched // by kind
}

// state returns the policy state of an entry. What has none has seen that its
// condition is false.
func (p *policyStates) state(e *entry) *state {
	st := p.states[e]
	if st == nil {
		st = &state{told: true}
		p.states[e] = st
	}
	return st
}

// sweep follows a new snapshot.
func (p *policyStates) sweep(index *robotIndex) {
	// States of what has ended go when they may be as many as those in use.
	if 2*(index.snapshot.ended-p.endedAt) > uint64(len(p.states)) {
		p.endedAt = index.snapshot.ended
		for k := range p.watching {
			p.watching[k] = slices.DeleteFunc(p.watching[k], func(w watched) bool { return index.over(w.entry) })
		}
		maps.DeleteFunc(p.states, func(e *entry, _ *state) bool { return index.over(e) })
	}
}

// watchFrom watches the entries from a number on that must see readings from
// the beginning. only filters them, unless it is nil.
func (p *policyStates) watchFrom(index *robotIndex, first uint64, only func(*entry) bool) {
	for k := range index.byKind {
		for _, r := range index.byKind[k] {
			immutable.Each(r.states, first, func(_ uint64, e *entry) {
				st := p.states[e]
				if st == nil {
					st = &state{}
				}
				if !st.settled(&e.sub.Spec) && (only == nil || only(e)) {
					p.states[e] = st
					p.watch(e, st)
				}
			})
		}
	}
}

// watch has an entry see all readings that test it.
func (p *policyStates) watch(e *entry, st *state) {
	missing := tested(e.program.program) &^ st.watched
	for left := missing; left != 0; left &= left - 1 {
		k := bits.TrailingZeros32(uint32(left))
		p.watching[k] = append(p.watching[k], watched{e, st})
	}
	st.watched |= missing
}

// forget lets go of a state that says no more than its absence.
func (p *policyStates) forget(e *entry, st *state) {
	if st.watched == 0 && e.sub.Spec.MinInterval <= 0 {
		delete(p.states, e)
	}
}

// restart resets the policies and histories of the entries that the session owns at present.
func (s *Session) restart() {
	s.eval.resetHistories()
	maps.DeleteFunc(s.policies.states, func(e *entry, _ *state) bool { return s.eval.owns(e) })
	for k := range s.policies.watching {
		if (k == int(view.KindNearest)) != (s.eval.ahead != nil) {
			continue
		}
		clear(s.policies.watching[k])
		s.policies.watching[k] = s.policies.watching[k][:0]
	}
	s.policies.watchFrom(&s.index, 0, s.eval.owns)
}

// watchers has those that watch see a reading, unless they have seen it.
func (s *Session) watchers(k int, a *view.Arrival) {
	list := s.policies.watching[k]
	left := list[:0]
	for _, w := range list {
		st := w.state
		if s.load.skips(w.entry) { // resume watches it again
			st.watched &^= 1 << k
			continue
		}
		if !s.index.over(w.entry) {
			if st.reading != s.reading && s.tests(w.entry.sub, a) {
				s.step(w.entry, st, a, s.eval.verdict(w.entry).truth)
			}
			s.load.lapEntry(w.entry)
			if !st.settled(&w.entry.sub.Spec) {
				left = append(left, w)
				continue
			}
		}
		st.watched &^= 1 << k
		s.policies.forget(w.entry, st)
	}
	clear(list[len(left):])
	s.policies.watching[k] = left
}
