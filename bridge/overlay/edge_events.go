package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/internal/smallmap"
	"callboard/subscribe/protocol"
)

// A source numbers the changes of its roster, and stamps each reading with the present
// number. An edge merges the two, so a client gets up, away and overflow in order with the
// readings, and no gap can swallow them.

// spareEvents is how many events may wait for a client, beyond those that a roster itself
// yields. With more, it gets only each robot's last outage.
const spareEvents = 1024

func (s *session) feed(id api.BrokerID) *reconcile.Feed {
	if !smallmap.Has(&s.feeds, id) {
		smallmap.Put(&s.feeds, id, &reconcile.Feed{At: s.since})
	}
	return smallmap.Get(&s.feeds, id)
}

// appendEvents appends what has happened to a robot or device since old, or ever.
func appendEvents(all []reconcile.Event, a, old *api.Availability) []reconcile.Event {
	var after uint64
	if old != nil {
		after = old.Changed
	}
	away := reconcile.Event{Version: a.Gone, Name: a.Robot, State: protocol.RobotAway, Since: a.Since}
	up := reconcile.Event{Version: a.Changed, Name: a.Robot, State: protocol.RobotUp, Since: a.Since}
	if a.Up {
		away.Since = a.Before
	}
	if a.Gone > after || !a.Up {
		all = append(all, away)
	}
	if a.Dropped == a.Changed { // it came up at some earlier version
		up.Version = max(a.Gone, after+1)
	}
	if a.Up {
		all = append(all, up)
	}
	if a.Dropped > after {
		e := reconcile.Event{Version: a.Dropped, Name: a.Robot, State: protocol.RobotOverflow}
		if after != 0 && !a.Uncounted && a.Lost > old.Lost {
			e.Lost = new(a.Lost - old.Lost)
		}
		all = append(all, e)
	}
	return all
}

// tellChange queues a change of a roster for the clients that select the robot.
func (b *edge) tellChange(v *roster, a, old *api.Availability) { b.queue(v, appendEvents(nil, a, old)) }

func (b *edge) queue(v *roster, events []reconcile.Event) {
	reconcile.Sort(events)
	for _, e := range events {
		b.selectors.NextEvent()
		robot, _ := protocol.SplitAwayName(e.Name)
		for _, s := range b.order {
			if s.conn != nil && s.follows(b, v.broker) && s.selects(&b.selectors, robot) {
				s.feed(v.broker).Add(e, v.eventLimit())
				s.work.Mark(robot)
				b.doubtRoute(s, v.broker)
				b.wake(s)
			}
		}
	}
}

// doubtRoute makes an event wait for a newer snapshot if its client has just moved. The route may
// still lead to an earlier edge, so that readings from before the event have not come this way.
func (b *edge) doubtRoute(s *session, source api.BrokerID) {
	justMoved := s.came != 0 && b.now < s.helloAt+outPeriods*api.Instant(b.cfg.Heartbeat)
	in := s.follower(source)
	if !justMoved || in == nil || in.far == nil {
		return
	}
	if !in.far.snapshot.stale {
		b.outdate(in)
	}
	in.far.snapshot.roster = b.rosters[source].version
}

func (v *roster) eventLimit() int { return 3*len(v.names) + spareEvents }

// current reports whether a roster is at least as new as what the client has seen of it.
func (b *edge) current(s *session, v *roster) bool {
	f := s.feed(v.broker)
	if !v.known() || !b.hasVersion(v, f.At) {
		return false
	}
	if in := s.follower(v.broker); !s.versions && !f.Loaded && f.At != 0 && f.At < v.version && in != nil {
		if in.far != nil && !v.out && !b.recall(in) {
			return false
		}
		f.At = max(f.At, in.buf.Roster) // it has had the events before what it acknowledged
	}
	f.At = min(f.At, v.version) // the source's clock was set back
	if !f.Loaded {
		var events []reconcile.Event
		names := v.names
		if f.At == 0 {
			names = v.namesFor(s)
		}
		for _, name := range names {
			if robot, _ := protocol.SplitAwayName(name); v.robots[name].Changed > f.At && s.wants(robot) {
				events = appendEvents(events, v.robots[name], nil)
			}
		}
		reconcile.Sort(events)
		f.Loaded = true
		for _, e := range events {
			f.Add(e, v.eventLimit())
		}
	}
	return true
}

// catchUp sends the events that no reading precedes, and reports whether those were all.
func (b *edge) catchUp(s *session, v *roster) bool {
	if !b.current(s, v) {
		return v.out
	}
	if s.feed(v.broker).Pending() && b.behind(s, v) {
		return false
	}
	b.advance(s, v, v.version)
	return true
}

// precede sends the events before an inbox's next reading. It reports false if the reading
// has overtaken them and must wait.
func (b *edge) precede(in *inbox, r *api.Reading) bool {
	if r.Roster == in.roster && r.Roster != 0 {
		return true
	}
	s, v := in.session, b.rosters[in.key.Source]
	f, current := s.feed(v.broker), b.current(s, v)
	switch {
	case current && b.hasVersion(v, r.Roster):
		b.advance(s, v, min(r.Roster, v.version))
		if r.Roster >= v.version {
			in.roster = r.Roster
			return true
		}
		if a := v.robots[r.Robot]; a != nil && !s.beganAfterRemoval(a) { // a later roster may have lost it, and clocks may differ
			return true
		}
	case f.At == 0:
		b.advance(s, v, r.Roster)
	case r.Roster > f.At && !v.out && b.network.Reaches(v.broker):
		in.yields, s.waits = true, true
		return false
	}
	if reconcile.Source(&s.belief, r.Robot) == "" { // the roster may never name it
		reconcile.SetSource(&s.belief, r.Robot, v.broker)
		s.work.Mark(r.Robot)
		b.touch(s)
	}
	return true
}

// advance sends a source's events up to a version.
func (b *edge) advance(s *session, v *roster, version uint64) {
	f := s.feed(v.broker)
	before := f.At
	due, untold := f.Advance(version), before == 0 || f.Untold
	f.Untold = false
	for i, e := range due {
		robot, _ := protocol.SplitAwayName(e.Name)
		s.work.Mark(robot)
		untold = true
		if !b.concerns(s, v, robot, e) {
			continue
		}
		if m := b.tellEvent(s, v, e); m != nil && s.versions && (i+1 == len(due) || due[i+1].Version > e.Version) {
			m.Seen, untold = s.seenAt(v.broker, e.Version), false
		}
	}
	if untold && s.versions {
		b.send(s.conn.id, &protocol.Seen{Op: protocol.OpSeen, Seen: s.seenAt(v.broker, f.At)})
	}
	if f.At != before {
		b.wake(s)
	}
}

// concerns reports whether a client is to hear of an event. A broker that does not speak
// for the robot has none to report.
func (b *edge) concerns(s *session, v *roster, robot string, e reconcile.Event) bool {
	believed := reconcile.Source(&s.belief, robot)
	switch a := v.robots[robot]; {
	case !s.wants(robot) || !s.conn.rights.allow(robot):
		return false
	case e.State == protocol.RobotUp && (v.out || a != nil && b.later(s, robot, a.Turn) != nil):
		return believed == v.broker && b.behind(s, v)
	case believed != "":
		return believed == v.broker
	case a != nil && a.Turn != 0:
		return true
	}
	for w := range b.rostersOf(s) {
		if w != v && b.upAt(s, w, robot) {
			return false
		}
	}
	return true
}

// tellEvent sends an event and returns the message, or nil if it is no news.
func (b *edge) tellEvent(s *session, v *roster, e reconcile.Event) *protocol.Robot {
	robot, device := protocol.SplitAwayName(e.Name)
	away := e.State == protocol.RobotAway
	if e.State == protocol.RobotOverflow {
		e.Since = b.now
	} else if !reconcile.SetAway(&s.belief, e.Name, away, e.Version != 0) {
		return nil
	}
	reconcile.SetSource(&s.belief, robot, v.broker)
	if away && device == "" {
		b.suspectRestarted(s, v.broker, robot)
	}
	m := &protocol.Robot{Op: protocol.OpRobot, Robot: robot, Device: device, Source: b.wordOf(s, v.broker), State: e.State, Since: e.Since.Seconds(), Lost: e.Lost}
	b.send(s.conn.id, m)
	if away && device == "" && e.Version != 0 { // their false may have fallen into a gap
		b.endStates(s, robot)
	}
	return m
}

// tellSkipped sends a client an overflow for each of a source's robots that it selects.
func (b *edge) tellSkipped(s *session, source api.BrokerID, robots []string) {
	v := b.rosters[source]
	if s.conn == nil || v == nil {
		return
	}
	for _, robot := range robots {
		if s.wants(robot) {
			b.tellEvent(s, v, reconcile.Event{Name: robot, State: protocol.RobotOverflow})
		}
	}
}
