package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
)

type stateTruth = reconcile.Truth[*api.Reading]

// reconcileStates corrects the states that remain in a robot's pass, and reports whether that is done.
func (b *edge) reconcileStates(s *session, v *roster, robot string, up bool, pass *reconcile.Pass) bool {
	if s.changes == 0 {
		return true
	}
	in := s.follower(v.broker)
	basis := reconcile.Basis{Source: v.broker, Up: up}
	if up {
		basis.Gone = v.robots[robot].Gone
	}
	if in != nil {
		if up && !b.complete(in) {
			return false
		}
		basis.Sequence = in.word
		basis.LacksReplays = v.out && in.replayPending()
		basis.MayLackOutage = s.mayLackOutage(v.robots[robot])
	}
	pass.SetBasis(basis)
	for pass.HasNext() {
		if b.pace.allowance <= 0 {
			pass.Interrupt()
			return false
		}
		if pass.NeedsAll() {
			pass.SetAll(b.listStates(s, in, robot, basis))
			continue
		}
		b.pace.allowance--
		id := pass.Next()
		st, due, mustWait := b.compareState(s, v, in, robot, id, basis)
		switch {
		case mustWait:
			pass.Postpone()
		case !due || b.correct(s, st):
			pass.Advance()
		default:
			pass.Interrupt()
			return false
		}
	}
	return !pass.HasPostponed()
}

// listStates returns the subscriptions of which a robot has, or may have, a state in the belief or
// in an inbox. The inbox may be nil.
func (b *edge) listStates(s *session, in *inbox, robot string, basis reconcile.Basis) []string {
	if basis.LacksReplays {
		b.suspect(s, robot, &stateTable{})
	} else if basis.MayLackOutage {
		b.suspectRestarted(s, basis.Source, robot)
	}
	ids := reconcile.IDs(&s.belief, robot)
	if in != nil {
		ids = append(ids, reconcile.UnbelievedIDs(&s.belief, &in.states, robot)...)
	}
	b.pace.allowance -= len(ids)
	return ids
}

// compareState returns the correction that a state needs, if one is due, and whether that must wait for news.
func (b *edge) compareState(s *session, v *roster, in *inbox, robot, id string, basis reconcile.Basis) (st state, due, mustWait bool) {
	if sub := s.subs[id]; sub == nil || !toChanges(sub) || !sub.selector.Matches(robot) {
		return st, false, false
	}
	t := stateTruth{Up: basis.Up}
	if in != nil {
		t.State = reconcile.GetState(&in.states, robot, id)
		t.Sent = in.sent()
		t.Resumed = in.resumed
	}
	if st := t.State; t.Up && st != nil && st.Value && st.Reading.Roster != 0 && st.Reading.Roster < basis.Gone {
		t.State = nil // it ended with an outage, and its false has not arrived
	}
	st, due = reconcile.Correct(&s.belief, robot, id, t)
	if !due {
		return st, false, false
	}
	early := t.Up && t.State == nil && b.behind(s, v) // its false may be in the backlog
	unconfirmed := s.awaitsSubscribed(id) && (t.Up || !reconcile.Outlived(&s.belief, robot, id))
	return st, true, early || unconfirmed
}

// suspect notes that a robot's unknown states may be true: neither its source nor the client has
// reported them. Reported has the states of which the source has.
func (b *edge) suspect(s *session, robot string, reported *stateTable) (found bool) {
	b.pace.allowance -= len(s.subs)
	for id, sub := range s.subs { // order does not matter
		if !toChanges(sub) || !sub.selector.Matches(robot) {
			continue
		}
		if reconcile.Believes(&s.belief, robot, id) || reconcile.GetState(reported, robot, id) != nil {
			continue
		}
		r := &api.Reading{Robot: robot, Interface: "position2d"}
		if len(sub.Needs) > 0 && len(sub.Needs[0]) > 0 {
			r.Interface = sub.Needs[0][0]
		}
		reconcile.Suspect(&s.belief, state{ID: sub.ID, Robot: robot, Reading: r})
		found = true
	}
	return found
}

// endStates ends the states of a robot that the client believes true, as far as the window has room.
func (b *edge) endStates(s *session, robot string) {
	if s.corrections.isFull {
		return
	}
	for _, id := range reconcile.MaybeTrueIDs(&s.belief, robot) {
		st, due := reconcile.Correct(&s.belief, robot, id, stateTruth{})
		if due && toChanges(s.subs[id]) && !b.correct(s, st) {
			return
		}
	}
}
