package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// A robot of a fleet goes from broker to broker in turns, so its readings come in several
// sequences. They reach a client in the order of their turns.

// later returns the entry with a robot's latest turn, if that is after t; else nil.
func (b *edge) later(s *session, robot string, t api.Turn) (latest *api.Availability) {
	if t == 0 {
		return nil
	}
	for v := range b.rostersOf(s) {
		if a := v.robots[robot]; a != nil && api.TurnBefore(t, a.Turn) {
			latest, t = a, a.Turn
		}
	}
	return latest
}

// hearFrom notes the broker that reads a robot. One that has moved there was away in between.
func (b *edge) hearFrom(s *session, v *roster, robot string, t api.Turn) {
	if before := reconcile.Source(&s.belief, robot); t != 0 && before != v.broker && before != "" {
		old, since := v, b.now
		if s.follows(b, before) {
			old = b.rosters[before]
		}
		if a := v.robots[robot]; a != nil && a.Up {
			since = a.Since
		}
		b.tellEvent(s, old, reconcile.Event{Name: robot, State: protocol.RobotAway, Since: since})
		b.endStates(s, robot)
		b.tellEvent(s, v, reconcile.Event{Name: robot, State: protocol.RobotUp, Since: since})
	}
	if reconcile.SetSource(&s.belief, robot, v.broker); t > s.turns[robot] {
		if s.turns == nil {
			s.turns = map[string]api.Turn{}
		}
		s.turns[robot] = t
	}
}

// inTurn decides on an inbox's next reading, which has a turn. It waits for readings of
// earlier turns, and is late if the client may have had a later one.
func (b *edge) inTurn(in *inbox, r *api.Reading) (wait, late bool) {
	s := in.session
	if had := s.turns[r.Robot]; r.Turn <= had {
		return false, r.Turn < had
	}
	if r.Turn == s.lateTurns[r.Robot] {
		return false, true
	}
	if b.awaitsRosters(in, r) || b.awaitsSources(s, r) {
		in.yields, s.waits = true, true
		return true, false
	}
	if !b.sendEarlier(in, r) {
		s.waits = true
		return true, false
	}
	if b.mayHaveHadLater(in, r) {
		if s.lateTurns == nil {
			s.lateTurns = map[string]api.Turn{}
		}
		s.lateTurns[r.Robot] = r.Turn
		return false, true
	}
	s.work.Mark(r.Robot)
	b.touch(s)
	b.hearFrom(s, b.rosters[in.key.Source], r.Robot, r.Turn)
	return false, false
}

// turnIsUnknown reports whether a client has last heard of r's robot from another source than
// the inbox's, in a turn that this connection has not established.
func (in *inbox) turnIsUnknown(r *api.Reading) bool {
	believed := reconcile.Source(&in.session.belief, r.Robot)
	return in.session.turns[r.Robot] == 0 && believed != "" && believed != in.key.Source
}

// awaitsRosters reports whether mayHaveHadLater lacks the roster of a reachable source.
func (b *edge) awaitsRosters(in *inbox, r *api.Reading) bool {
	if !in.turnIsUnknown(r) {
		return false
	}
	for v := range b.rostersOf(in.session) {
		if !v.known() && !v.out && b.network.Reaches(v.broker) {
			return true
		}
	}
	return false
}

// mayHaveHadLater reports whether a client may have had a later turn than r's. It follows
// sendEarlier: an earlier reading that waited at the client's last source proves that it has not.
// Without one, the rosters decide.
func (b *edge) mayHaveHadLater(in *inbox, r *api.Reading) bool {
	s := in.session
	if !in.turnIsUnknown(r) {
		return r.Turn < s.turns[r.Robot]
	}
	believed := reconcile.Source(&s.belief, r.Robot)
	for v := range b.rostersOf(s) {
		if a := v.robots[r.Robot]; a != nil && a.Turn != 0 && v.broker == believed && v.known() && !v.out {
			return r.Turn < s.lastTurnAt(v, a)
		}
	}
	a := b.rosters[in.key.Source].robots[r.Robot]
	return a == nil || a.Left || a.Turn > r.Turn // its turn is over, and nobody knows which came first
}

// awaitsSources reports whether a source that a returning client has never heard of may hold an
// earlier turn than r's. The registry or the client's previous edge names it soon, if at all.
func (b *edge) awaitsSources(s *session, r *api.Reading) bool {
	believed := reconcile.Source(&s.belief, r.Robot)
	if !b.networked || believed == "" || b.now >= s.helloAt+api.Instant(b.cfg.Heartbeat) {
		return false
	}
	had := s.turns[r.Robot]
	if v := b.rosters[believed]; had == 0 && v != nil && v.robots[r.Robot] != nil {
		had = s.lastTurnAt(v, v.robots[r.Robot])
	}
	return had != r.Turn && b.registry.lacksTurn(s, r, had)
}

// lastTurnAt returns the latest turn of which the client can have had readings from a source.
// The robot may have left that source and returned while the client was absent.
func (s *session) lastTurnAt(v *roster, a *api.Availability) api.Turn {
	if seen := s.feed(v.broker).Hello; seen != 0 && seen < a.Regained {
		return a.Prior
	}
	return a.Turn
}

// canPlace reports whether the edge knows the source or turn in which a client last heard of a robot.
// Without that, a reading that it waits for could be one that the client has left behind.
func (s *session) canPlace(robot string) bool { return s.reports || s.turns[robot] != 0 }

// mayBringEarlier reports whether readings of a robot's turns before t may be in flight to an inbox.
func (b *edge) mayBringEarlier(in *inbox, robot string, t api.Turn) bool {
	if in.ended || !b.expects(in) || slices.ContainsFunc(in.buf.Items[in.buf.Next:], func(it buffer.Item) bool {
		return it.Reading != nil && it.Reading.Turn > t && it.Reading.Robot == robot
	}) {
		return false
	}
	s := in.session
	if in.key.Source == reconcile.Source(&s.belief, robot) {
		return true
	}
	// The robot may have passed through while the client was absent, and a restart erases that from the roster.
	justReturned := b.now < s.helloAt+api.LeasePeriods*api.Instant(b.cfg.Heartbeat)
	if s.canPlace(robot) && (justReturned || in.buf.Last < in.far.snapshot.last) {
		return true
	}
	v := b.rosters[in.key.Source]
	a := v.robots[robot]
	return !v.known() || a != nil && (api.TurnBefore(a.Turn, t) || api.TurnBefore(a.Prior, t))
}

// findEarlier returns the position of the first waiting reading of a robot's turns before t:
// 0 for the inbox's next item, and -1 if there is none.
func (in *inbox) findEarlier(robot string, t api.Turn) int {
	return slices.IndexFunc(in.buf.Items[in.buf.Next:], func(it buffer.Item) bool {
		return it.Reading != nil && api.TurnBefore(it.Reading.Turn, t) && it.Reading.Robot == robot
	})
}

// awaitsEarlier reports whether any inbox may still deliver a robot's turns before t.
// The session is woken when that changes.
func (b *edge) awaitsEarlier(s *session, robot string, t api.Turn) bool {
	for _, in := range s.inboxes {
		if b.mayBringEarlier(in, robot, t) || in.findEarlier(robot, t) >= 0 {
			in.watched = true
			return true
		}
	}
	return false
}

// waitsFor reports whether an inbox's next reading waits for one in target, directly or through other inboxes.
func (in *inbox) waitsFor(target *inbox) bool {
	reached := []*inbox{in}
	for i := 0; i < len(reached); i++ {
		buf := &reached[i].buf
		if !reached[i].yields || buf.Next == len(buf.Items) || buf.Items[buf.Next].Reading == nil {
			continue
		}
		next := buf.Items[buf.Next].Reading
		for _, other := range in.session.inboxes {
			if slices.Contains(reached, other) || other.findEarlier(next.Robot, next.Turn) < 0 {
				continue
			}
			if other == target {
				return true
			}
			reached = append(reached, other)
		}
	}
	return false
}

// sendEarlier sends the readings of a robot's earlier turns from the session's other inboxes.
// It reports whether that is done. Two brokers that read at the same time can each have an earlier
// turn of one robot after a later turn of another. Of an inbox that waits for this one, only the
// next item therefore counts.
func (b *edge) sendEarlier(in *inbox, r *api.Reading) bool {
	s := in.session
	waits := func(other *inbox) bool {
		if other == in {
			return false
		}
		if !b.mayBringEarlier(other, r.Robot, r.Turn) {
			at := other.findEarlier(r.Robot, r.Turn)
			if at < 0 || at > 0 && other.waitsFor(in) {
				return false
			}
		}
		other.watched = true
		return true
	}
	in.yields = true
	for _, other := range slices.Clone(s.inboxes) {
		if !other.yields && waits(other) {
			b.pump(other)
		}
	}
	in.yields = slices.ContainsFunc(s.inboxes, waits)
	return !in.yields
}

// dropLate disposes of an inbox's next notification, whose turn is over. States are
// reconciled anyway. For anything else the client gets a gap.
func (b *edge) dropLate(in *inbox) {
	it := &in.buf.Items[in.buf.Next]
	in.session.markStates(it.Reading.Robot, it.Names)
	b.touch(in.session)
	if slices.ContainsFunc(it.Names, func(n protocol.Matched) bool { return !hasState(n) }) {
		b.giveUp(in.sequence, api.WhyExpired)
	} else {
		b.pass(in.sequence, in.buf.Next)
	}
}

// pumpYielding resumes the inboxes that wait for something other than their window.
func (b *edge) pumpYielding(s *session) {
	for i := 0; i < len(s.inboxes); i++ { // one may end meanwhile
		if in := s.inboxes[i]; in.yields {
			in.yields = false
			b.pump(in)
		}
	}
}
