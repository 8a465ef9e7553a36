package overlay

import (
	"slices"

	"callboard/subscribe/protocol"
)

// What a client is told of a robot of a fleet, which goes from broker to broker in turns.

// later returns what the broker with the latest turn says of a robot, if that turn is
// behind t; else nil.
func (b *edge) later(s *session, robot string, t Turn) (latest *Availability) {
	if t == 0 {
		return nil
	}
	for v := range b.rostersOf(s) {
		if a := v.robots[robot]; a != nil && t.before(a.Turn) {
			latest, t = a, a.Turn
		}
	}
	return latest
}

// movedOn reports whether a robot, or the robot of a device, has gone on from a roster's
// broker to another: what this one says of it counts no more.
func (b *edge) movedOn(s *session, v *roster, name string) bool {
	robot, _ := protocol.SplitAwayName(name)
	a := v.robots[robot]
	return a != nil && b.later(s, robot, a.Turn) != nil
}

// arrived reports whether a robot has come to a broker that is new to the client, from
// one at which the client takes it for up. It was away in between.
func (b *edge) arrived(s *session, v *roster, a *Availability) bool {
	if a.Turn == 0 || s.seenOf(v.broker) != 0 {
		return false
	}
	for w := range b.rostersOf(s) {
		if old := w.robots[a.Robot]; old != nil && old.Turn.before(a.Turn) && (old.Up || s.seenOf(w.broker) != 0 && old.Gone > s.seenOf(w.broker)) {
			return true
		}
	}
	return false
}

// missArrivals has a client be told of the robots that have come to a broker while it
// waited in vain for its edge before, and then for that edge's word. They may have been
// that edge's.
func (b *edge) missArrivals(s *session, v *roster) {
	if v == nil {
		return
	}
	since := b.now - (outPeriods+awaitPeriods)*Instant(b.cfg.Heartbeat)
	for _, name := range v.names {
		if a := v.robots[name]; a.Turn != 0 && a.Up && a.Since > since && s.wants(name) {
			s.miss(name)
		}
	}
}

func hasState(n protocol.Matched) bool { return n.State != nil }

// inTurn looks at the notification that is next, if it has states of a fleet's robot.
// Those come in the sequences of several brokers, and go out in the order of their turns.
// It reports whether the notification need not wait for that. States that come behind
// those of a later turn it takes out.
func (b *edge) inTurn(in *inbox) bool {
	s, it := in.session, &in.buf.items[in.buf.next]
	r := it.reading
	if r.Turn == 0 || !slices.ContainsFunc(it.names, hasState) {
		return true
	}
	told, known := s.turns[r.Robot]
	if !known { // the client may have been told elsewhere
		if in.yields = b.unheard(s); in.yields {
			return false
		}
		if a := b.later(s, r.Robot, r.Turn); a != nil && a.Up {
			told = a.Turn
		}
	}
	switch {
	case r.Turn < told:
		it.content = it.with(slices.DeleteFunc(slices.Clone(it.names), hasState), it.ends)
	case r.Turn == told:
		return true
	case !b.sendEarlier(in, r):
		return false
	}
	s.toldTurn(r.Robot, max(told, r.Turn))
	return true
}

// unheard reports whether a session that was elsewhere, or in an earlier life, still
// expects to hear of a source broker's robots. That no path is known says nothing: this
// broker may just have begun.
func (b *edge) unheard(s *session) bool {
	if s.came == 0 && !s.blind {
		return false
	}
	for v := range b.rostersOf(s) {
		if !v.known() && v.missed < outPeriods {
			return true
		}
	}
	return false
}

// sendEarlier sends what waits of a robot's earlier turns in the session's other inboxes.
// It reports whether that is done. No inbox waits for one that waits itself.
func (b *edge) sendEarlier(in *inbox, r *Reading) bool {
	waits := func(other *inbox) bool {
		return !other.yields && slices.ContainsFunc(other.buf.items[other.buf.next:], func(it item) bool {
			return it.reading != nil && it.reading.Turn.before(r.Turn) && it.reading.Robot == r.Robot
		})
	}
	in.yields = true
	for _, other := range slices.Clone(in.session.inboxes) {
		if waits(other) {
			b.pump(other)
		}
	}
	in.yields = slices.ContainsFunc(in.session.inboxes, waits)
	return !in.yields
}

// pumpYielding has inboxes go on that wait for their turn.
func (b *edge) pumpYielding(s *session) {
	for i := 0; i < len(s.inboxes); i++ { // one may end meanwhile
		if in := s.inboxes[i]; in.yields {
			in.yields = false
			b.pump(in)
		}
	}
}

// toldTurn notes the turn that the client has a robot's states of. Those of earlier turns
// are nobody's to end any more.
func (s *session) toldTurn(robot string, t Turn) {
	if s.turns == nil {
		s.turns = map[string]Turn{}
	}
	s.turns[robot] = t
	for id, of := range s.states { // each by itself: order decides nothing
		if st := of[robot]; st != nil && st.reading.Turn.before(t) {
			s.states.remove(id, robot)
		}
	}
}

// presentTurn notes the turn of a true state that was told elsewhere, if no later one is
// known. So the false that ends it is not too late when the robot goes on.
func (b *edge) presentTurn(s *session, st *farState) {
	r, v := st.reading, b.rosters[st.source]
	if r.Turn == 0 || s.turns[r.Robot] != 0 || v == nil || b.unheard(s) {
		return
	}
	if a := v.robots[r.Robot]; a != nil && a.Turn == r.Turn && !b.movedOn(s, v, r.Robot) {
		s.toldTurn(r.Robot, r.Turn)
	}
}

// endTurn tells a client that what was true of a robot is false, in the place of the
// broker from which the robot has gone on to turn t.
func (b *edge) endTurn(s *session, robot string, t Turn) {
	for _, id := range sortedKeys(s.states) {
		st := s.states[id][robot]
		if st != nil && st.over == 0 && s.conn != nil && s.subs[id] != nil && !s.unsent(st.source) && (st.reading.Turn.before(t) || b.later(s, robot, st.reading.Turn) != nil) {
			b.tellInPlace(s, st, id)
		}
	}
}
