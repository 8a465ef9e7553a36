package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/internal/smallmap"
)

// Unsubscribed ends a key that a neighbour has ended.
func (b *edge) Unsubscribed(k api.Key) {
	in := b.inboxOf(k)
	switch {
	case in == nil:
	case in.leaving || !in.session.isAttached():
		b.dropKey(in)
	case in.own: // U4
		b.source.EndKey(k, in.session.epoch)
	default:
		b.endFar(in, 0)
	}
}

// isAttached reports whether the client is connected here, and is not known to have moved.
func (s *session) isAttached() bool { return s.conn != nil && s.elsewhere == 0 }

// pastTombstones returns the key that an attached client uses in place of k (U4). Asking the
// source for a stamp could meet more tombstones on the route, so the edge counts up instead.
func (b *edge) pastTombstones(s *session, k api.Key) api.Key {
	for s.isAttached() && b.network.IsDead(k) {
		k.Stamp++
	}
	return k
}

// endFar ends the sequence of a key whose source has forgotten it: the client
// gets what is left of it, is told that it has ended, and another begins with
// the source's stamp. Stamp 0: the client has ended it itself, and gets a
// successor only if it is attached here, with a stamp that this edge picks (U4).
func (b *edge) endFar(in *inbox, stamp api.Stamp) {
	s := in.session
	if stamp == 0 && s.isAttached() {
		stamp = in.key.Stamp + 1
	}
	if stamp == 0 || s.elsewhere != 0 {
		b.dropKey(in)
		return
	}
	b.endHere(in)
	in.next = stamp
	b.nextRevision(s)
	b.recordSession(s)
	b.follow(in)
	b.pump(in)
}

// follow begins the key that follows one that has ended, unless there is one, or
// that has ended too.
func (b *edge) follow(in *inbox) {
	next := in.key
	next.Stamp = in.next
	next = b.pastTombstones(in.session, next)
	if in.next == 0 || in.session.follower(next.Source) != nil || in.session.hasEnded(next) || b.network.IsDead(next) {
		return
	}
	b.beginFar(in.session, next)
}

// hasEnded reports whether something is left here of a key that has ended.
func (s *session) hasEnded(k api.Key) bool {
	return slices.ContainsFunc(s.inboxes, func(in *inbox) bool { return in.ended && in.key == k })
}

// endHere makes an inbox one that nothing comes to any more.
func (b *edge) endHere(in *inbox) {
	b.dropFar(in)
	b.network.DropRoute(in.key)
	in.ended, in.far, in.handle = true, nil, 0
}

// attachedElsewhere is L4: the client's connection here is closed, and its
// other keys have one lease to be fetched.
func (b *edge) attachedElsewhere(s *session, epoch api.Epoch) {
	if s.elsewhere == 0 {
		s.elsewhere = max(b.now, 1)
	}
	if s.conn != nil {
		b.conflict(s, epoch.Attachment, s.takeoverMessage(epoch.Attachment))
	}
	if epoch.Attachment > s.newest {
		s.newest, s.newestEdge = epoch.Attachment, epoch.Edge
		b.handTold(s)
	}
}

// hasMoved reports whether a key's client has attached elsewhere since, which is L4.
func (b *edge) hasMoved(in *inbox, epoch api.Epoch) bool {
	if in.session.epoch.Compare(epoch) >= 0 {
		return false
	}
	b.attachedElsewhere(in.session, epoch)
	return true
}

// forgetElsewhere forgets a client that is attached elsewhere: what the source
// broker here retains for it stays.
func (b *edge) forgetElsewhere(s *session) {
	for _, in := range slices.Clone(s.inboxes) {
		if in.own && !in.ended {
			if r := b.network.RouteOf(in.key); r != nil && b.local(r) {
				b.network.DropRoute(in.key)
			}
			b.release(in)
			continue
		}
		b.dropKey(in)
	}
	b.dropSession(s)
}

// SetOf returns the set of a key's session here, and the highest number that is known;
// nil without one.
func (b *edge) SetOf(k api.Key) (*api.SetChange, uint64) {
	if in := b.inboxOf(k); in != nil {
		return in.members.whole(), in.known()
	}
	return nil, 0
}

// HandOver takes the inbox of a key away, whose client has attached elsewhere,
// and returns what comes after num. What the source broker retains it keeps.
func (b *edge) HandOver(k api.Key, epoch api.Epoch, num uint64) []api.Item {
	if s := b.sessionOf(k); s != nil && s.epoch.Compare(epoch) < 0 {
		b.attachedElsewhere(s, epoch)
	}
	in := b.inboxOf(k)
	if in != nil && in.own {
		b.release(in)
	}
	if q := b.source.retained(k); q != nil {
		return b.source.handOver(q, num)
	}
	if in == nil {
		return nil
	}
	items := b.itemsOf(in.sequence, num+1, in.buf.Last)
	for _, h := range in.far.held {
		if h.Kind == api.ItemNotification && !in.session.behind(h.Set) {
			if h.Names = in.members.liveThere(h.Names, h.Set); len(h.Names) == 0 {
				h.Kind, h.Reading = api.ItemPassed, nil
			}
		}
		if h.Incarnation = in.history.Current(); h.To > num {
			items = append(items, h)
		}
	}
	in.fetched = true
	b.dropInbox(in)
	return items
}

// handTold sends a client's new edge the sources that only this one may know of (G1), and
// whether a client that reports no belief may lack a correction or a first state. If the client has
// begun another session there, that edge learns whether notifications were waiting.
func (b *edge) handTold(s *session) {
	if s.anonymous || s.newestEdge == "" || s.newestEdge == b.cfg.ID {
		return
	}
	s.belief.MayDrop = s.mayDropReplays() // a later Told must say so too, when the inboxes are gone
	m := &api.Told{Client: s.client, Session: s.birth, Attachment: s.epoch.Attachment, Blind: s.mayLackCorrection(), TakesReplays: !s.belief.MayDrop}
	for _, tested := range smallmap.All(&s.tested) { // order does not matter
		m.Blind = m.Blind || !s.reports && s.anySub(func(sub *sub) bool { return toChanges(sub) && sub.unheard(tested) })
	}
	for _, in := range s.inboxes {
		if !in.ended && !b.registry.RemembersNamed() {
			m.Named = append(m.Named, api.SourceBroker{Broker: in.key.Source, Stamp: in.key.Stamp})
		}
	}
	m.Drained = !b.mayHaveWaiting(s)
	if m.Blind || len(m.Named) > 0 || !m.Drained {
		b.network.Route(s.newestEdge, m)
	}
}

// OnTold takes that from an earlier edge.
func (b *edge) OnTold(m *api.Told) {
	s := b.sessions[m.Client]
	if s == nil || m.Attachment >= s.epoch.Attachment {
		return
	}
	if s.birth != m.Session {
		b.settlePredecessor(s, !m.Drained)
		return
	}
	if s.looksUp() {
		for _, source := range m.Named {
			b.nameSource(s, source)
		}
		if b.cfg.Fleet { // see awaitsSources
			b.retry(s)
		}
	}
	known := s.belief.OfStates == reconcile.Unknown && (s.belief.MayDrop || m.TakesReplays)
	if m.Blind && !s.reports && !known {
		s.distrust(!m.TakesReplays)
		b.review(s)
	}
}
