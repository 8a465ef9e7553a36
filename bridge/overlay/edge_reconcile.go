package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// At the end of each step, an edge sends its clients the difference between what they
// believe and the truth. Everything else only marks where there may be one.

// touch has a session's marked robots reconciled.
func (b *edge) touch(s *session) {
	if !s.touched && s.conn != nil {
		s.touched, b.touched = true, append(b.touched, s)
	}
}

// wake also retries everything that had to wait.
func (b *edge) wake(s *session) {
	s.woken = true
	b.touch(s)
}

// review has all of a session's robots reconciled.
func (b *edge) review(s *session) {
	s.review = true
	b.wake(s)
}

// retry wakes a session that waits for something.
func (b *edge) retry(s *session) {
	if s.waits {
		b.wake(s)
	}
}

// reconcileAll ends a step.
func (b *edge) reconcileAll() {
	b.resumeQueued()
	for i := 0; i < len(b.touched); i++ {
		s := b.touched[i]
		if s.touched = false; s.conn != nil && s.conn.ready {
			b.reconcile(s)
		}
	}
	clear(b.touched)
	b.touched = b.touched[:0]
}

func (b *edge) reconcile(s *session) {
	if s.woken && s.changes > 0 {
		b.closeIfOutgrown(s)
	}
	done := !s.waits
	if s.woken {
		s.woken, done = false, true
		b.pumpYielding(s)
		for v := range b.rostersOf(s) {
			done = b.catchUp(s, v) && done && !(v.out && s.unsettled)
		}
		for _, in := range s.inboxes {
			done = (s.changes == 0 || b.complete(in)) && done && !in.yields
			b.findReplayEnd(in)
			if s.unsettled && in.replayPending() {
				in.watched = true
				done = false
			}
		}
		s.work.Retry()
	}
	if s.review {
		s.review = false
		b.markAll(s)
	}
	s.work.Do(b.settlerOf(s))
	b.resumePaused(s)
	if s.waits = !done || !s.work.Done(); !s.waits && !s.touched {
		b.setUnsettled(s, false)
	}
}

func (b *edge) settlerOf(s *session) reconcile.Settle {
	return func(robot string, pass *reconcile.Pass) bool { return b.reconcileRobot(s, robot, pass) }
}

// markAll marks every robot but those that are up, believed so, and without states.
func (b *edge) markAll(s *session) {
	names := reconcile.Robots(&s.belief)
	for _, in := range s.inboxes {
		names = append(names, reconcile.TableRobots(&in.states)...)
	}
	for v := range b.rostersOf(s) {
		for _, name := range v.namesFor(s) {
			if a := v.robots[name]; !a.Up || v.out || a.Turn != 0 || s.belief.OfRobots == reconcile.Unknown {
				robot, _ := protocol.SplitAwayName(name)
				names = append(names, robot)
			}
		}
	}
	for _, robot := range names {
		if s.wants(robot) {
			s.work.Mark(robot)
		}
	}
}

// reconcileRobot sends what differs for one robot, and reports whether that is done.
func (b *edge) reconcileRobot(s *session, robot string, pass *reconcile.Pass) bool {
	if !s.wants(robot) || !s.conn.rights.allow(robot) {
		return true
	}
	v, up, sure := b.locate(s, robot)
	if v == nil && sure && s.lacksSource(robot) {
		v, sure = b.guessSource(s)
		if v == nil && sure {
			return b.reconcileStates(s, b.rosters[b.cfg.ID], robot, false, pass)
		}
	}
	if v == nil || !sure {
		return sure
	}
	if b.mayLagClient(s, v, robot, up) {
		return false
	}
	a := v.robots[robot]
	if up && a.Turn > s.turns[robot] && s.canPlace(robot) && b.awaitsEarlier(s, robot, a.Turn) { // hearFrom would make them late
		return false
	}
	e := reconcile.Event{Name: robot, State: protocol.RobotAway, Since: max(v.heard, s.sawRunning(v))}
	if a != nil && a.Up == up {
		e.Since = a.Since
	}
	if up {
		e.State = protocol.RobotUp
		b.hearFrom(s, v, robot, a.Turn)
	} else if v.out {
		b.setUnsettled(s, true)
	}
	b.tellEvent(s, v, e)
	if up {
		b.reconcileDevices(s, v, robot)
	}
	done := b.reconcileStates(s, v, robot, up, pass)
	if done && up && a.Turn == 0 {
		reconcile.Trim(&s.belief, robot)
	}
	return done
}

// locate returns the roster that speaks for a robot, and whether the robot is up and
// reachable. That is not sure while the client has yet to get readings or events before it.
func (b *edge) locate(s *session, robot string) (at *roster, up, sure bool) {
	believed := reconcile.Source(&s.belief, robot)
	for v := range b.rostersOf(s) {
		a, here := v.robots[robot], b.upAt(s, v, robot)
		switch {
		case v.broker != believed && (a == nil || a.Left || s.beganAfterRemoval(a)):
			continue
		case !v.out && (!b.current(s, v) || a != nil && a.Changed > s.feed(v.broker).At):
			return nil, false, false
		case (a == nil || v.out || a.Turn != 0 && !(here && s.turns[robot] == a.Turn)) && b.behind(s, v):
			return nil, false, false
		}
		if at == nil || here && !up || here == up && v.broker == believed {
			at, up = v, here
		}
	}
	return at, up, true
}

// lacksSource reports whether a client has a robot's states only from corrections, which name no source.
func (s *session) lacksSource(robot string) bool {
	return s.reports && reconcile.Source(&s.belief, robot) == "" && len(reconcile.IDs(&s.belief, robot)) > 0
}

// guessSource returns an unreachable source, if any, for a robot that no roster names.
// That is not sure until every reachable source has answered.
func (b *edge) guessSource(s *session) (at *roster, sure bool) {
	for v := range b.rostersOf(s) {
		if !v.out && !b.current(s, v) {
			return nil, false
		}
		if v.out && at == nil {
			at = v
		}
	}
	return at, true
}

// upAt reports whether a reachable broker reads a robot now.
func (b *edge) upAt(s *session, v *roster, robot string) bool {
	a := v.robots[robot]
	return a != nil && a.Up && v.known() && !v.out && b.later(s, robot, a.Turn) == nil
}

// reconcileDevices handles the devices of a robot that is up.
func (b *edge) reconcileDevices(s *session, v *roster, robot string) {
	for _, name := range append(reconcile.Names(&s.belief, robot), v.devicesOf(robot)...) {
		if a := v.find(name); name != robot && a.Changed <= s.feed(v.broker).At {
			e := reconcile.Event{Name: name, State: protocol.RobotAway, Since: a.Since}
			if a.Up {
				e.State = protocol.RobotUp
			}
			b.tellEvent(s, v, e)
		}
	}
}

// news returns the names of an inbox's next notification, without the states that the
// client believes already.
func (b *edge) news(in *inbox, seq uint64, r *api.Reading, names []protocol.Matched) []protocol.Matched {
	s := in.session
	if !slices.ContainsFunc(names, hasState) {
		return names
	}
	if reconcile.Source(&s.belief, r.Robot) != in.key.Source { // another table may speak for the robot now
		s.work.Mark(r.Robot)
	}
	s.markStates(r.Robot, names)
	if b.touch(s); seq <= in.client.Seq { // its belief includes these
		return names
	}
	names = slices.DeleteFunc(slices.Clone(names), func(n protocol.Matched) bool {
		return hasState(n) && !reconcile.Accept(&s.belief, stateOf(r, n, seq), in.mayReplay(seq))
	})
	if len(names) > 0 {
		reconcile.SetSource(&s.belief, r.Robot, in.key.Source)
	}
	return names
}

// markStates has the states that a notification names compared.
func (s *session) markStates(robot string, names []protocol.Matched) {
	for _, name := range names {
		if hasState(name) {
			s.work.MarkState(robot, name.ID)
		}
	}
}

func hasState(n protocol.Matched) bool { return n.State != nil }

func toChanges(s *sub) bool { return s.Trigger == protocol.TriggerChange }
