package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/subscribe/protocol"
)

// TakeInFrom takes the set of a key whose edge is elsewhere into the local
// registry (S7). It reports whether the key goes on.
func (b *source) TakeInFrom(from api.BrokerID, m *api.SubscribeMessage) bool {
	b.openSuccessor(m.Key)
	b.endRevived(m)
	e := b.keys[m.Key]
	ended := e != nil && e.ended // its store was lost: it gives no more numbers
	home := b.live(m.Key)        // an edge that does not know the session's key here asks for another
	forgotten := ended || e == nil && (!b.isOpen(m.Key.Stamp) || m.Known > 0 || home != nil)
	full := e == nil && len(b.entries) >= 2*b.cfg.Clients
	unclear := !forgotten && (full || !b.brings(e, m))
	if forgotten || unclear {
		if r := b.network.RouteOf(m.Key); r != nil && r.Down == from {
			b.network.DropRoute(m.Key)
		}
	}
	switch {
	case forgotten:
		b.outlive(m.Key)
		if ended {
			b.giveRest(from, e, m)
		}
		next := b.stamp
		if home != nil {
			next = home.key.Stamp
		}
		b.network.Tell(from, &api.GoneMessage{Key: m.Key, Stamp: next})
		return false
	case unclear:
		b.stats.Unclear++
		b.network.Tell(from, &api.BrokenMessage{Key: m.Key})
		return false
	}
	if e == nil {
		e = b.newEntry(m.Key, newSet(), m.Epoch)
		e.quiet = true
		b.recordEntry(e)
		b.changeMembers(e, nil, m.Set.Put, true)
		return true
	}
	if e.inbox != nil { // the edge was here: turn hands the inbox over
		b.edge.release(e.inbox)
	}
	b.tellFork(from, e, m.Cursor.Incarnation)
	drop, put := e.members.diff(m.Set)
	e.epoch, e.seen = m.Epoch, b.now
	if len(drop)+len(put) > 0 {
		b.changeMembers(e, drop, put, false)
	} else { // the same as before, and all that the client has asked for up to now
		e.sets.touch(e.epoch)
		b.recordEntry(e)
	}
	return true
}

// openSuccessor opens the stamp of a key that follows a tombstone (U4). Otherwise that
// stamp would count as lost, and the client would get a second gap. After a restart of the
// source it still does, because a restored stamp jumps ahead.
func (b *source) openSuccessor(k api.Key) {
	k.Stamp--
	if k.Stamp == b.stamp && b.network.IsDead(k) {
		b.advanceStamp()
	}
}

// brings reports whether the message lets the source have the set that it names.
func (b *source) brings(e *entry, m *api.SubscribeMessage) bool {
	switch {
	case m.Set == nil:
		return e != nil && e.members.hash == m.Hash
	case slices.ContainsFunc(m.Set.Put, func(m api.Member) bool { return m.Subscription == nil }):
		return false
	case m.Set.Whole:
		return len(m.Set.Put) <= b.cfg.Subscriptions
	}
	return e != nil && (e.members.hash == m.Set.From || e.members.hash == m.Hash) && len(e.members.subs)+len(m.Set.Put) <= 2*b.cfg.Subscriptions
}

// changeMembers changes the set of an entry whose edge is elsewhere.
func (b *source) changeMembers(e *entry, drop []string, put []api.Member, whole bool) {
	if whole {
		e.sets = nil
	}
	b.newSetOf(e)
	for _, id := range drop {
		if old := e.members.subs[id]; old != nil {
			b.takeSub(e.members, old)
			e.members.ends++
			b.record(&api.EntrySubscriptionEnded{Handle: e.handle, ID: id})
		}
	}
	var added []*sub
	for _, m := range put {
		s := b.putSub(e.members, m.Subscription, m.Subscription.Hash(), e.set)
		s.heard = e.epoch
		b.record(&api.EntrySubscription{Handle: e.handle, Born: s.born, Subscription: m.Subscription})
		added = append(added, s)
	}
	b.recordEntry(e)
	b.forgetStates(e, drop, added)
	b.install(e, whole, drop, added, added)
}

// installed says that the matcher tests by a set: this is the point in the
// sequence where it takes over. Its subscribed goes out before the first
// notification that it matched.
func (b *source) installed(in *api.Installed) {
	e := b.entries[in.Handle]
	if e == nil || in.Set > e.set {
		return
	}
	e.installed = max(e.installed, in.Set)
	e.answered++
	m := &api.EventMessage{Key: e.key, Set: e.epoch}
	for _, id := range base.SortedKeys(in.Robots) {
		if e.members.subs[id] != nil {
			m.Counts = append(m.Counts, api.RobotCount{ID: id, Robots: in.Robots[id]})
		}
	}
	if e.inbox != nil || len(m.Counts) > 0 {
		b.network.Down(e.key, m)
	}
	b.giveEarly(e)
}

// runFailed informs a subscription's owner once that it failed while it ran.
func (b *source) runFailed(in *api.RunFailed) {
	b.stats.RunFailures++
	e := b.entries[in.Handle]
	if e == nil {
		return
	}
	sub := e.members.subs[in.ID]
	if sub == nil || sub.failed && in.Code != protocol.TooCostly {
		return
	}
	code := in.Code
	if code == "" {
		code = protocol.BadCondition
	}
	message := &protocol.Error{Op: protocol.OpError, ID: in.ID, Code: code, Message: in.Message, Position: in.Position}
	b.network.Down(e.key, &api.EventMessage{Key: e.key, Error: message})
	sub.failed = true
}
