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
// earlier turns, and is late if the client has had a later one.
func (b *edge) inTurn(in *inbox, r *api.Reading) (wait, late bool) {
	s := in.session
	had, known := s.turns[r.Robot]
	if believed := reconcile.Source(&s.belief, r.Robot); !known && believed != "" && believed != in.key.Source {
		for v := range b.rostersOf(s) {
			if !v.known() && !v.out && b.network.Reaches(v.broker) {
				in.yields, s.waits = true, true
				return true, false
			}
			if a := v.robots[r.Robot]; a != nil && v.broker == believed && v.known() && !v.out {
				had = s.lastTurnAt(v, a)
			}
		}
		if a := b.rosters[in.key.Source].robots[r.Robot]; had == 0 && (a == nil || a.Left || a.Turn > r.Turn) {
			return false, true // its turn is over, and nobody knows which came first
		}
	}
	if r.Turn <= had {
		return false, r.Turn < had
	}
	if b.awaitsSources(s, r) {
		in.yields, s.waits = true, true
		return true, false
	}
	if !b.sendEarlier(in, r) {
		s.waits = true
		return true, false
	}
	s.work.Mark(r.Robot)
	b.touch(s)
	b.hearFrom(s, b.rosters[in.key.Source], r.Robot, r.Turn)
	return false, false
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

// mayBringEarlier reports whether readings of a robot's turns before r's may be in flight to an inbox.
func (b *edge) mayBringEarlier(in *inbox, r *api.Reading) bool {
	if !b.expects(in) || slices.ContainsFunc(in.buf.Items[in.buf.Next:], func(it buffer.Item) bool {
		return it.Reading != nil && it.Reading.Robot == r.Robot && it.Reading.Turn > r.Turn
	}) {
		return false
	}
	if in.key.Source == reconcile.Source(&in.session.belief, r.Robot) {
		return true
	}
	v := b.rosters[in.key.Source] // the robot may have passed through while the client was absent
	a := v.robots[r.Robot]
	return !in.yields && (!v.known() || a != nil && (api.TurnBefore(a.Turn, r.Turn) || api.TurnBefore(a.Prior, r.Turn)))
}

// sendEarlier sends the readings of a robot's earlier turns from the session's other inboxes.
// It reports whether that is done. Of an inbox that waits itself only the next item counts,
// so no two wait for each other.
func (b *edge) sendEarlier(in *inbox, r *api.Reading) bool {
	s := in.session
	waits := func(other *inbox) bool {
		if other != in && b.mayBringEarlier(other, r) {
			other.watched = true
			return true
		}
		waiting := other.buf.Items[other.buf.Next:]
		if other.yields {
			waiting = waiting[:min(1, len(waiting))]
		}
		return slices.ContainsFunc(waiting, func(it buffer.Item) bool {
			return it.Reading != nil && api.TurnBefore(it.Reading.Turn, r.Turn) && it.Reading.Robot == r.Robot
		})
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
