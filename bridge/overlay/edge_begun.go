package overlay

import "slices"

// A subscription whose first notification tells what holds already, and that ends and
// begins again, alike, looks the same to a source broker that has heard of neither. It
// hears of it with the set (Member.Since). If the client moves on before, the edge
// where that was tells the next one (Told), which asks the source broker to have the
// subscription begin anew (StateAgain).

// heardOf takes note that a source broker tests readings by a set, or by a later one.
func (s *session) heardOf(source BrokerID, set Epoch) {
	s.tested.Put(source, later(s.tested.Get(source), set))
}

// unheard reports whether a source broker that tests by a set may not have heard that
// the subscription is another one than before.
func (s *sub) unheard(tested Epoch) bool { return s.began().Compare(tested) > 0 }

// anyUnheard reports whether some subscription, of any trigger, may have begun after the
// last set that a source broker has heard of.
func (s *session) anyUnheard(source BrokerID) bool {
	tested := s.tested.Get(source)
	return s.anySub(func(sub *sub) bool { return sub.since.Compare(tested) > 0 })
}

// unaware returns a source broker in use that may not have heard so; "" if there is none.
func (s *session) unaware(sub *sub) BrokerID {
	for _, in := range s.inboxes {
		if in.far != nil && !in.ended && sub.unheard(s.tested.Get(in.key.Source)) {
			return in.key.Source
		}
	}
	return ""
}

// anyUnaware reports whether a source broker may not have heard of a set.
func (s *session) anyUnaware(set Epoch) bool {
	for _, tested := range s.tested.All() { // one is enough, whichever
		if set.Compare(tested) > 0 {
			return true
		}
	}
	return false
}

// handBegun says in m which subscriptions a source broker may not have heard to be others
// than before, or to have ended.
func (s *session) handBegun(m *Told) {
	if s.anyUnaware(s.endedAt) {
		m.Ended = s.endedAt
	}
	for _, sub := range s.sorted() {
		switch {
		case s.anyUnaware(sub.began()):
			m.Begun = append(m.Begun, Begun{sub.ID, sub.since})
		case m.Ended != Epoch{}: // of any trigger: it may be updated before this arrives
			m.Begun = append(m.Begun, Begun{ID: sub.ID})
		}
	}
}

// takeBegun takes which subscriptions are others, by the word of an edge where the
// client was before.
func (b *edge) takeBegun(s *session, m *Told) {
	if len(m.Begun) == 0 && m.Ended == (Epoch{}) {
		return
	}
	begun := make(map[string]Epoch, len(m.Begun))
	for _, x := range m.Begun {
		begun[x.ID] = x.Since
	}
	for _, sub := range s.sorted() {
		since, listed := begun[sub.ID]
		if !listed {
			since = m.Ended
		}
		if sub.toldAtFirst() && sub.since.Compare(since) < 0 {
			sub.since = since
			b.askAnew(s, sub)
		}
	}
}

// askAnew asks a session's source brokers to have a subscription begin anew.
func (b *edge) askAnew(s *session, sub *sub) {
	for _, in := range slices.Clone(s.inboxes) {
		again := StateAgain{Key: in.key, ID: sub.ID, Since: sub.since}
		switch {
		case in.ended:
		case in.own:
			b.source.onAgain(&again)
		default: // also if it tests by a set of this edge: that did not say so
			v := b.rosters[in.key.Source]
			b.askFor(v, again)
			b.watch(v)
		}
	}
}
