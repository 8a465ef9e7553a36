package overlay

import (
	"cmp"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// source is the broker as the one that reads robots: the local registry of
// subscriptions, with the numbers that it has given and what it retains.
type source struct {
	*step
	edge     sourceToEdge
	network  sourceToNetwork
	registry sourceToRegistry

	stamp   api.Stamp
	entries map[api.Handle]*entry // the local registry
	keys    map[api.Key]*entry    // the same, by key
	homes   map[api.Key]*entry    // the newest of each session, by its key without stamp

	sentLimits map[api.Handle]uint64            // from the store, until startSent
	histories  map[api.Handle]reconcile.History // likewise

	oldestOpen    api.Stamp         // new keys may have any stamp from this one to the present one
	restoredStamp api.Stamp         // from a store with keys, until the stamp changes
	jumps         reconcile.History // see stampsHandle

	robots   robots
	claimed  map[string]api.Instant // since when this broker reads robots, over its restarts; negative: until when it did
	began    api.Instant            // this life
	refusals uint64                 // version of the registry's word on this broker's robots
	hasten   bool                   // the registry is to be told at the end of this step
	hastenAt api.Instant            // or of one after this, if robots are many

	own      roster      // of this broker's robots
	ownWhole uint64      // versions before it are not told as differences
	sweptAt  api.Instant // when departed robots were last looked for
	news     bool        // those who watch this broker's robots are to be told at the end of this step
	newTurn  bool        // it has begun to read a robot of a fleet, and no robot has come up since
	newsAt   api.Instant // or of one after this, if robots are many
	watchers map[api.BrokerID]*watcher

	deferred deferredQueue

	goOn    map[string]*api.Availability // robots that are up from the beginning, in the place of another side's
	foreign map[api.BrokerID]api.Stamp   // neighbours whose edges may know of numbers that another broker of this id gave: of keys with an older stamp
}

// LinkForeign has the keys of this source broker end as edges behind a neighbour ask
// for them.
func (b *source) LinkForeign(neighbour api.BrokerID) {
	b.newStamp()
	b.foreign[neighbour] = b.stamp
}

// HearOf takes note that somebody knows of a number of a key. If that is above
// all that this source broker has told anyone, its store is older than what it
// has given, or another broker of this id has given it: the key ends, since its
// numbers would name other readings. So it does if that cannot be known, or if
// a cursor lies outside its history (A3). Whoever
// is on its route is told, but from, who is answered.
func (b *source) HearOf(from api.BrokerID, k api.Key, epoch api.Epoch, number uint64, c protocol.Cursor) (ended bool) {
	e := b.keys[k]
	if e == nil || e.ended || number <= e.outside && k.Stamp >= b.foreign[from] && !e.diverges(c) {
		return false
	}
	b.stats.Behind++
	b.endEntry(from, e, epoch)
	return true
}

// EndKey ends a key that is live here. The client gets a final gap, and another key begins.
func (b *source) EndKey(k api.Key, epoch api.Epoch) {
	if e := b.keys[k]; e != nil && !e.ended {
		b.endEntry("", e, epoch)
	}
}

// endEntry ends a key, and tells its edge unless that lies in the direction from.
func (b *source) endEntry(from api.BrokerID, e *entry, epoch api.Epoch) {
	k := e.key
	b.outlive(k)
	switch in := e.inbox; {
	case in == nil:
		if r := b.network.RouteOf(k); r != nil && r.Down != from {
			b.network.Tell(r.Down, &api.GoneMessage{Key: k, Stamp: b.stamp})
		}
		b.unsubscribe(e.sequence)
	case b.edge.hasMoved(in, epoch):
		b.edge.dropKey(in)
	default: // the client is here, and another edge has what was given before
		b.dropEarly(e)
		b.put(&api.Uninstall{Handle: e.handle})
		e.ended = true
		b.recordEntry(e)
		b.edge.endLocal(in)
	}
}

// awayEntries returns, in order, those keys of the local registry whose edge is
// elsewhere and that pass a test.
func (b *source) awayEntries(test func(*entry) bool) []*entry {
	var away []*entry
	for _, e := range b.entries {
		if e.inbox == nil && test(e) {
			away = append(away, e)
		}
	}
	slices.SortFunc(away, func(e, f *entry) int { return cmp.Compare(e.handle, f.handle) })
	return away
}

// forgetKeys forgets the keys of other edges that nobody refreshed (L5), and what has
// waited too long for others.
func (b *source) forgetKeys() {
	before := b.now - api.Instant(b.cfg.Inbox.Keep)
	forgot := false
	for _, e := range b.awayEntries(func(e *entry) bool { return e.seen < before || !e.buf.Empty() }) {
		if e.seen < before { // L5
			b.network.DropRoute(e.key)
			b.unsubscribe(e.sequence)
			b.stats.ForgottenKeys++
			forgot = true
			continue
		}
		b.expire(e.sequence, before)
	}
	if forgot {
		b.newStamp()
	}
}

// entry is a key in the local registry of this source broker: a set that
// readings are tested against, and the sequence of what matched.
type entry struct {
	*sequence
	epoch     api.Epoch
	set       uint64 // the newest Install.Set: the revision of the set
	installed uint64 // readings tested by sets up to this one may be numbered
	next      uint64 // the seq to give next
	seen      api.Instant
	sets      setPoints // by Install.Set, those that numbers are still given by
	forked    bool      // this process has an incarnation in its history
	quiet     bool      // nothing was sent since the last refresh (A2)
	sent      uint64    // the highest number that has gone to another broker

	isDeferred  bool   // its change subscriptions wait to be installed; see deferredQueue
	deferredAsk uint64 // the value of asked after their install

	// What was tested by a set before the matcher had it everywhere: it comes
	// after all that was tested by the set before.
	early      []early
	earlyBytes int
	earlyLost  uint64 // the oldest of them, which there was no room for
}

// newStamp begins another life of the local registry: keys that are made from
// now on are others than those that have been forgotten.
func (b *source) newStamp() {
	b.advanceStamp()
	b.oldestOpen = b.stamp
}

// advanceStamp takes the next stamp and leaves the earlier ones open.
func (b *source) advanceStamp() {
	b.stamp = max(api.Stamp(b.now), b.stamp+1)
	b.recordJump()
	b.record(&api.StampRecord{Stamp: b.stamp})
}

// outlive sees that keys made from now on are others than one that has ended. It
// returns their stamp. Call it before ending a live key: the successor then gets a stamp that
// is lost by any rollback that undoes the end. So does the successor of a key with
// a lost stamp, because its edge may just have ended the session's revived key.
func (b *source) outlive(k api.Key) api.Stamp {
	if k.Stamp >= b.oldestOpen {
		b.stamp = max(b.stamp, k.Stamp)
		b.newStamp()
	} else if e := b.keys[k]; e != nil && !e.ended || b.hasLost(k.Stamp) {
		b.advanceStamp() // other sessions are still subscribing with the stamps that they were given
	}
	return b.stamp
}

// isOpen reports whether a new key may have a stamp (S7).
func (b *source) isOpen(stamp api.Stamp) bool { return stamp >= b.oldestOpen && !b.hasLost(stamp) }

// live returns the key here of a key's session, whatever its stamp, that has not
// ended; nil if there is none.
func (b *source) live(k api.Key) *entry {
	k.Stamp = 0
	if e := b.homes[k]; e != nil && !e.ended {
		return e
	}
	return nil
}

// home returns its sequence, and the epoch of its set.
func (b *source) home(k api.Key) (*sequence, api.Epoch) {
	if e := b.live(k); e != nil {
		return e.sequence, e.epoch
	}
	return nil, api.Epoch{}
}

// revision returns that of a key's set, as it was installed last.
func (b *source) revision(q *sequence) uint64 { return b.entries[q.handle].set }

// retained returns the sequence of a key here whose edge is elsewhere; nil if there is
// none.
func (b *source) retained(k api.Key) *sequence {
	if e := b.keys[k]; e != nil && e.inbox == nil {
		return e.sequence
	}
	return nil
}

// EpochOf returns the epoch of a key's set, and what its client has acknowledged.
func (b *source) EpochOf(k api.Key) (epoch api.Epoch, num uint64, known bool) {
	if e := b.keys[k]; e != nil {
		return e.epoch, e.buf.Num, true
	}
	return api.Epoch{}, 0, false
}

// Present returns the stamp that new keys get.
func (b *source) Present() api.Stamp { return b.stamp }

// canMatch reports whether a robot that this broker reads can match a subscription.
func (b *source) canMatch(sub *sub) bool { return b.robots.anyCanMatch(sub) }

// takeHome gives a key to a session here, whose set is the key's from now on.
func (b *source) takeHome(q *sequence, in *inbox, members *set, anonymous bool) {
	e := b.entries[q.handle]
	b.freeSet(e.members)
	e.members, e.seen = members, b.now
	b.lend(e, in, anonymous)
	e.buf.Unsend()
}

// retain keeps a key whose edge is elsewhere from now on, with its set.
func (b *source) retain(q *sequence) {
	e := b.entries[q.handle]
	e.inbox, e.anonymous = nil, false
	b.recordEntry(e)
	for _, old := range e.members.sorted() {
		b.record(&api.EntrySubscription{Handle: e.handle, Born: old.born, Subscription: old.Subscription})
	}
	e.buf.Unsend()
	b.conflateAll(q)
	b.installDeferred(e)
}

// refresh says that the edge, which is here, still has the key (L1).
func (b *source) refresh(q *sequence) { b.entries[q.handle].seen = b.now }

// unsubscribe ends a key (U1).
func (b *source) unsubscribe(q *sequence) {
	if !q.ended {
		b.network.DropRoute(q.key)
	}
	b.drop(b.entries[q.handle])
}

// index makes an entry be found by its key.
func (b *source) index(e *entry) {
	b.entries[e.handle], b.keys[e.key] = e, e
	b.usage.keys++
	k := e.key
	k.Stamp = 0
	b.homes[k] = e
}

// newEntry puts a key into the local registry.
func (b *source) newEntry(key api.Key, members *set, epoch api.Epoch) *entry {
	b.lastHandle++
	e := &entry{sequence: b.newSequence(key, members, 0), epoch: epoch, set: epoch.Revision, next: 1, seen: b.now}
	e.handle, e.own = b.lastHandle, true
	e.sets.add(e.set, epoch)
	b.index(e)
	return e
}

// newSetOf counts a change of the set.
func (b *source) newSetOf(e *entry) {
	e.set = max(e.set+1, e.epoch.Revision)
	e.sets.add(e.set, e.epoch)
}

// update takes a change of a set whose edge is here (S7). The change is a point in
// the sequence: see installed.
func (b *source) update(q *sequence, epoch api.Epoch, drop []string, put, tell []*sub) {
	e := b.entries[q.handle]
	e.epoch = epoch
	if len(drop)+len(put) > 0 {
		b.newSetOf(e)
	} else {
		e.sets.touch(e.epoch)
	}
	b.recordEntry(e)
	for _, sub := range put {
		sub.heard = epoch
	}
	if len(drop)+len(put)+len(tell) > 0 {
		b.forgetStates(e, drop, put)
		b.install(e, false, drop, put, tell)
	}
}

func (b *source) install(e *entry, whole bool, drop []string, put, tell []*sub) {
	if e.isDeferred {
		e.isDeferred = false
		e.deferredAsk = e.asked + 1
		put = withChangeSubscriptions(put, e.members)
	}
	b.putInstall(e, whole, drop, put, tell)
}

func (b *source) putInstall(e *entry, whole bool, drop []string, put, tell []*sub) {
	e.asked++
	out := &api.Install{Handle: e.handle, Owner: e.key.Client + " " + e.key.Session.String(), Set: e.set, Whole: whole, Drop: drop}
	for _, sub := range put {
		out.Put = append(out.Put, sub.Subscription)
	}
	for _, sub := range tell {
		out.Count = append(out.Count, sub.ID)
	}
	b.put(out)
}

func (b *source) recordEntry(e *entry) {
	if e.stored() {
		b.record(&api.EntryRecord{
			Handle: e.handle, Key: e.key, Epoch: e.epoch, Set: e.set, Next: e.next, Num: e.buf.Num, Ended: e.ended, Own: e.inbox == nil,
		})
	}
}

// subscribe makes a key for a session here (S7), with its whole set; the matcher is
// asked how many robots match those of tell.
func (b *source) subscribe(in *inbox, key api.Key, epoch api.Epoch, members *set, anonymous bool, tell []*sub) {
	e := b.newEntry(key, members, epoch)
	b.lend(e, in, anonymous)
	b.recordEntry(e)
	for _, sub := range members.subs { // each by itself: order decides nothing
		sub.heard = epoch
	}
	b.install(e, true, nil, members.sorted(), tell)
}

// lend has an inbox here send from what an entry retains.
func (b *source) lend(e *entry, in *inbox, anonymous bool) {
	in.sequence = e.sequence
	e.inbox, e.anonymous = in, anonymous
}

// drop takes a key out of the local registry, with all it retained.
func (b *source) drop(e *entry) {
	b.countUnreported(e.sequence)
	b.dropEarly(e)
	b.dropSent(e.sequence)
	delete(b.entries, e.handle)
	b.usage.keys--
	if b.keys[e.key] == e {
		delete(b.keys, e.key)
	}
	k := e.key
	if k.Stamp = 0; b.homes[k] == e {
		delete(b.homes, k)
	}
	if e.inbox == nil {
		b.freeSet(e.members)
	}
	if !e.ended {
		b.put(&api.Uninstall{Handle: e.handle})
	}
	if e.stored() {
		b.dropForks(e.handle, e.history)
		b.record(&api.EntryEnded{Handle: e.handle})
	}
	e.buf.Free()
}

// Unsubscribed ends a key whose edge is elsewhere (U1).
func (b *source) Unsubscribed(k api.Key) {
	if q := b.retained(k); q != nil {
		b.unsubscribe(q)
	}
}
