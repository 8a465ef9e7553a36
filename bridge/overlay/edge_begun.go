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

// unaware returns a source broker in use that may not have heard so; "" if there is none.
func (s *session) unaware(sub *sub) BrokerID {
	for _, in := range s.inboxes {
		if in.far != nil && !in.ended && sub.unheard(s.tested.Get(in.key.Source)) {
			return in.key.Source
		}
	}
	return ""
}

// maxEnded is how many ends of subscriptions a session keeps for the next edge.
const maxEnded = 16

// noteEnded notes that a subscription which is told at first has ended. If the client's next
// hello lists its id, that is another one.
func (s *session) noteEnded(id string) {
	s.ended = slices.DeleteFunc(s.ended, func(e Begun) bool { return e.ID == id || !s.anyUnaware(e.Since) })
	s.ended = append(s.ended[max(0, len(s.ended)+1-maxEnded):], Begun{id, s.epoch})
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

// unheard lists the subscriptions of which a source broker may not have heard so, or that
// they have ended.
func (s *session) unheard() (all []Begun) {
	for _, sub := range s.sorted() {
		if s.anyUnaware(sub.began()) {
			all = append(all, Begun{sub.ID, sub.since})
		}
	}
	for _, e := range s.ended {
		if s.subs[e.ID] == nil && s.anyUnaware(e.Since) {
			all = append(all, e)
		}
	}
	return all
}

// takeBegun takes which subscriptions are others, by the word of an edge where the
// client was before.
func (b *edge) takeBegun(s *session, begun []Begun) {
	for _, m := range begun {
		sub := s.subs[m.ID]
		if sub == nil || sub.since.Compare(m.Since) >= 0 {
			continue
		}
		if sub.since = m.Since; sub.began() == (Epoch{}) {
			continue
		}
		for _, in := range slices.Clone(s.inboxes) {
			again := StateAgain{Key: in.key, ID: m.ID, Since: m.Since}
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
}
