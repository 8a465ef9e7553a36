package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/subscribe/protocol"
)

// watcher is an edge that is told of changes of this broker's robots.
type watcher struct {
	version uint64 // that it was told
	until   api.Instant
}

// ownVersion counts a change of this broker's robots.
func (b *source) ownVersion() uint64 {
	b.own.version = max(b.own.version+1, uint64(max(b.now, 1)))
	b.news = true
	return b.own.version
}

// inherit takes the robots that go on in the place of another side's, with their past.
func (b *source) inherit(in *api.Start) {
	b.goOn = map[string]*api.Availability{}
	for _, name := range in.Robots {
		b.goOn[name] = &api.Availability{Robot: name, Up: true, Since: b.now}
	}
	for _, a := range in.Past {
		b.own.version = max(b.own.version, a.Changed) // the other side's clock may be ahead
		if !a.Up {                                    // to this side it is
			a.Up, a.Since, a.Before = true, b.now, a.Since
		}
		switch robot, device := protocol.SplitAwayName(a.Robot); {
		case b.goOn[robot] == nil:
		case device == "":
			b.goOn[robot] = &a
		default:
			b.own.put(&a)
		}
	}
}

// RosterSince returns what has changed of this broker's robots since a version; nil: nothing.
func (b *Broker) RosterSince(version uint64) *api.Robots {
	if version == b.source.own.version {
		return nil
	}
	return b.source.RobotsSince(version)
}

// robotState takes what has become of a robot of this broker.
func (b *source) robotState(in *api.RobotState) {
	r := b.robot(in.Robot, 0)
	if in.Device != "" {
		if !r.refused {
			b.deviceState(in)
		}
		return
	}
	up := in.State == protocol.RobotUp
	if in.State != protocol.RobotOverflow && up == r.now.Up {
		return
	}
	if up {
		b.reportDeferred(r.name)
	}
	if up && b.newTurn { // others hear of the turn before its readings, however many robots there are
		b.newTurn, b.newsAt, b.hastenAt = false, b.now, b.now
	}
	if in.State == protocol.RobotAway && !r.refused {
		b.endStates(r.name)
	}
	a := *r.now
	a.Changed = b.ownVersion()
	switch {
	case in.State != protocol.RobotOverflow:
		a.Up, a.Since, a.Before = up, in.Since, a.Since
		if !up {
			a.Gone = a.Changed
		}
	default:
		a.Dropped, a.Uncounted = a.Changed, in.Lost == nil
		if in.Lost != nil {
			a.Lost += *in.Lost
		}
	}
	r.now = &a
	if !r.refused {
		old := b.own.put(&a)
		b.edge.tellChange(&b.own, &a, old)
	}
}

// deviceState takes what has become of a device. A roster has those that have
// been away.
func (b *source) deviceState(in *api.RobotState) {
	a := &api.Availability{Robot: protocol.AwayName(in.Robot, in.Device), Up: in.State == protocol.RobotUp, Since: in.Since}
	old := b.own.robots[a.Robot]
	if wasUp := old == nil || old.Up; wasUp == a.Up {
		return
	}
	a.Changed = b.ownVersion()
	if old != nil {
		a.Before, a.Gone = old.Since, old.Gone
	}
	if !a.Up {
		a.Gone = a.Changed
	}
	b.own.put(a)
	b.edge.tellChange(&b.own, a, old)
}

// appear puts a robot of this broker into its roster.
func (b *source) appear(r *robot) {
	old, a := b.own.robots[r.name], *r.now
	a.Changed = b.ownVersion()
	if old != nil {
		a.Gone, a.Before = max(a.Gone, old.Gone), old.Since
		if old.Removed && !a.Up { // the outage continues
			a.Since = old.Since
		}
		if a.Prior, a.Regained = old.Prior, old.Regained; api.TurnBefore(old.Turn, a.Turn) {
			a.Prior, a.Regained = old.Turn, a.Changed
		}
	}
	if !a.Up {
		a.Gone = a.Changed
	}
	r.now = &a
	b.own.put(&a)
	b.edge.tellChange(&b.own, &a, old)
}

// disappear has a robot that this broker reads no more, or not in force, be
// away; or leaves it out, if it was never up.
func (b *source) disappear(r *robot) {
	old := b.own.robots[r.name]
	if old == nil {
		return
	}
	b.endStates(r.name)
	version := b.ownVersion()
	gone := &api.Availability{Robot: r.name, Since: b.now, Before: old.Since, Changed: version, Gone: version, Turn: old.Turn, Left: old.Turn != 0}
	gone.Left = gone.Left && (r.refused || !api.IsPublishedTurn(old.Turn)) // otherwise no broker has it next
	gone.Prior, gone.Regained = old.Prior, old.Regained
	gone.Removed = !gone.Left && b.robots.named[r.name] == nil
	if !old.Up && old.Before == 0 {
		b.own.remove(r.name)
		b.ownWhole = version
	} else if old.Up {
		b.own.put(gone)
	} else if gone.Left || gone.Removed {
		gone.Since, gone.Before, gone.Gone = old.Since, old.Before, old.Gone
		b.own.put(gone)
	}
	b.edge.tellChange(&b.own, gone, old)
}

// OnWatch answers an edge, which shows that this broker lives.
func (b *source) OnWatch(from api.BrokerID, m *api.Watch) {
	w := b.watchers[from]
	if w == nil {
		if from == b.cfg.ID || len(b.watchers) >= api.MaxBrokers {
			return
		}
		w = &watcher{}
		b.watchers[from] = w
	}
	w.until, w.version = b.lease(), b.own.version
	answer := b.RobotsSince(m.Version)
	answer.Asked = m.Asked
	b.network.Route(from, answer)
}

// RobotsSince returns what has changed of this broker's robots since a version.
func (b *source) RobotsSince(version uint64) *api.Robots {
	m := &api.Robots{From: version, Version: b.own.version, Whole: version < b.ownWhole || version > b.own.version}
	if version == m.Version {
		return m
	}
	for _, name := range b.own.names {
		if a := b.own.robots[name]; m.Whole || a.Changed > version {
			m.Robots = append(m.Robots, *a)
		}
	}
	return m
}

// tellNews tells edges and the registry what is new of this broker's robots, at a
// step's end.
func (b *source) tellNews() {
	if b.news && b.now >= b.newsAt {
		b.news = false
		b.registry.TellStates()
		if len(b.robots.names) > fewRobots {
			b.newsAt = b.now + api.Instant(b.cfg.Heartbeat)/4
		}
	}
	if b.hasten && b.now >= b.hastenAt {
		b.hasten = false
		b.registry.Register()
		if len(b.robots.names) > fewRobots {
			b.hastenAt = b.now + api.Instant(b.cfg.Heartbeat)/4
		}
	}
}

// due is when it is to be told of what waits.
func (b *source) due() api.Instant {
	due := b.deferred.due()
	if b.hasten {
		due = b.hastenAt
	}
	if b.news {
		due = min(due, b.newsAt)
	}
	return due
}

// TellWatchers tells edges of what is new, at a step's end.
func (b *source) TellWatchers() {
	for _, id := range base.SortedKeys(b.watchers) {
		w := b.watchers[id]
		switch {
		case w.until < b.now:
			delete(b.watchers, id)
		case w.version < b.own.version:
			b.network.Route(id, b.RobotsSince(w.version))
			w.version = b.own.version
		}
	}
}

// ReadsRobot reports whether a robot of that name is read here, and in force.
func (b *source) ReadsRobot(name string) bool {
	r := b.robots.named[name]
	return r != nil && !r.refused
}

// Registration is what the registry is told of this broker's robots, or only
// that it lives.
func (b *source) Registration(whole bool) *api.Register {
	m := &api.Register{Stamp: b.stamp, Version: b.robots.changes, Whole: whole, Refusals: b.refusals}
	if whole {
		for _, name := range b.robots.names {
			r := b.robots.named[name]
			m.Robots = append(m.Robots, api.Advertisement{Robot: r.name, World: r.world, Devices: r.devices, Bounds: r.bounds, Refused: r.refused, Claimed: b.claimed[name], Turn: r.turn})
		}
	}
	return m
}

// HastenRegister has what is new told to the registry at the end of the step.
func (b *source) HastenRegister() { b.hasten = true }

// OnRefusals takes the registry's word on this broker's robots.
func (b *source) OnRefusals(m *api.Refusals) {
	b.refusals = m.Version
	holders, rivals := map[string]api.BrokerID{}, map[string]api.BrokerID{}
	for _, f := range m.Refused {
		holders[f.Robot] = f.Broker
	}
	for _, f := range m.Rivals {
		rivals[f.Robot] = f.Broker
	}
	for _, name := range b.robots.names {
		r := b.robots.named[name]
		holder, refused := holders[name]
		if refused == r.refused && holder == r.holder && rivals[name] == r.rival {
			continue
		}
		if refused != r.refused {
			b.robots.version++ // what can be matched has changed
			b.advertised()     // and the registry is told that it is known
		}
		moved := refused != r.refused
		r.refused, r.holder, r.rival = refused, holder, rivals[name]
		if moved && refused {
			b.disappear(r)
		} else if moved {
			b.appear(r)
		}
		b.put(&api.RobotRefused{Robot: name, Refused: refused, Holder: holder, Rival: r.rival, Fleet: r.turn != 0})
	}
}

// isRefused reports whether a robot's name is another broker's.
func (b *source) isRefused(robot string) bool {
	if b.refusals == 0 {
		return false
	}
	r := b.robots.named[robot]
	return r != nil && r.refused
}

// advertise registers a robot: sets that can match it come into the local
// registry now (6).
func (b *source) advertise(in *api.Advertise) {
	r := b.robot(in.Robot, in.Turn)
	r.world, r.devices, r.bounds = in.World, slices.Clone(in.Devices), slices.Clone(in.Bounds)
	if in.Devices != nil && r.devices == nil {
		r.devices = []string{}
	}
	b.selectors.NextEvent()
	b.advertised()
	b.edge.appeared(r)
}

// robot returns the robot's registration, a new one if need be.
func (b *source) robot(name string, turn api.Turn) *robot {
	r := b.robots.named[name]
	if r == nil {
		r = &robot{name: name, turn: turn, claimed: b.now, now: &api.Availability{Robot: name, Since: b.now, Turn: turn}}
		if a := b.goOn[name]; a != nil {
			r.now = a
			delete(b.goOn, name)
		}
		b.newTurn = b.newTurn || turn != 0
		b.robots.named[name] = r
		at, _ := slices.BinarySearch(b.robots.names, name)
		b.robots.names = slices.Insert(b.robots.names, at, name)
		b.robots.version++
		b.claim(name)
		b.advertised()
		b.appear(r)
	}
	return r
}

// advertised has what has changed told to the registry.
func (b *source) advertised() {
	b.robots.changes = max(b.robots.changes+1, uint64(max(b.now, 0)))
	b.HastenRegister()
}

// withdraw takes an advertisement back. Keys stay: a source broker once named
// stays named until the session ends (G1).
func (b *source) withdraw(in *api.Withdraw) {
	r := b.robots.named[in.Robot]
	if r == nil {
		return
	}
	delete(b.robots.named, in.Robot)
	at, _ := slices.BinarySearch(b.robots.names, in.Robot)
	b.robots.names = slices.Delete(b.robots.names, at, at+1)
	b.robots.version++
	b.disclaim(in.Robot)
	if r.turn != 0 && r.refused { // it may come back, as a new one
		b.put(&api.RobotRefused{Robot: r.name, Fleet: true})
	}
	b.advertised()
	b.disappear(r)
}
