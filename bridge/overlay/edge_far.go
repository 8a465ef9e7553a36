package overlay

import (
	"slices"
	"sort"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/network"
)

// far is what an inbox has beside, if its source broker is another one: what
// came before its turn, and what is known to be missing. The next number to
// deliver is one more than the buffer's last.
type far struct {
	held      []api.Item // by number
	bytes     int        // their size
	head      uint64     // a number up to which the source has given some
	open      uint64     // the number that was missing at the last period's end; 0: none
	ends      int        // at how many periods' ends it was the same
	renewed   api.Instant
	moved     bool           // it was improved since it was renewed: what the old way has lost nobody tells
	overtaken api.Instant    // since when the new way brings what is not in turn; 0: it does not
	dear      int            // at how many periods' ends it was dearer than the best path (H4)
	refused   bool           // items of another incarnation have come since the last renewal
	route     *network.Route // at the last refresh; finding it again would cost more than the refresh
	snapshot  snapshot
}

// sessionOf returns the session of a key's client here.
func (b *edge) sessionOf(k api.Key) *session {
	if s := b.sessions[k.Client]; s != nil && s.birth == k.Session {
		return s
	}
	return nil
}

// inboxOf returns the inbox of a key here; nil if its sequence has ended.
func (b *edge) inboxOf(k api.Key) *inbox {
	s := b.sessionOf(k)
	if s == nil {
		return nil
	}
	at, found := slices.BinarySearchFunc(s.inboxes, k, func(in *inbox, k api.Key) int { return in.key.Compare(k) })
	if !found || s.inboxes[at].ended {
		return nil
	}
	return s.inboxes[at]
}

// newFar makes the inbox of a key whose source is elsewhere.
func (b *edge) newFar(s *session, k api.Key, num uint64) *inbox {
	b.lastHandle++
	in := b.emptyInbox(s, k, num)
	in.handle, in.far = b.lastHandle, &far{}
	b.far[in.handle] = in
	b.usage.keys++
	b.addInbox(s, in)
	b.recordFar(in)
	return in
}

func (b *edge) recordFar(in *inbox) {
	if in.stored() {
		b.record(&api.EntryRecord{Handle: in.handle, Key: in.key, Epoch: in.session.epoch, Next: in.buf.Num + 1, Num: in.buf.Num})
	}
}

// dropFar lets go of what an inbox has beside.
func (b *edge) dropFar(in *inbox) {
	if in.far == nil {
		return
	}
	for i := range in.far.held {
		b.unhold(in, &in.far.held[i])
	}
	in.far.held = nil
	if b.far[in.handle] == in {
		delete(b.far, in.handle)
		b.usage.keys--
		if in.stored() {
			b.record(&api.EntryEnded{Handle: in.handle})
		}
	}
}

// subscribeFar subscribes at a key's source, which is elsewhere. The change is that
// of the set from the one that the session had before; missing, if it is not nil,
// says that the source is to see the subscribe.
func (b *edge) subscribeFar(s *session, k api.Key, at resumed, before api.Hash, change *api.SetChange, missing *api.Missing) {
	r := b.network.RouteOf(k)
	if r != nil && r.Epoch.Compare(s.epoch) > 0 { // S1
		b.attachedElsewhere(s, r.Epoch)
		return
	}
	in := b.inboxOf(k)
	if in == nil {
		if r != nil && b.local(r) {
			b.network.DropRoute(k)
			r = nil
		}
		in = b.newFar(s, k, at.num)
		in.resumeAt(at.num, at.cursor)
	}
	m := &api.SubscribeMessage{Key: k, Epoch: s.epoch, Num: at.num, Known: in.known(), Cursor: in.cursor(), Hash: s.hash, Missing: missing}
	switch {
	case r != nil && b.local(r): // S3
		in.far.open = 0
		switch {
		case missing != nil && !slices.Equal(r.Rest, b.network.Path(k.Source)) && s.anyUnheard(k.Source):
			m.Set = s.whole() // it may overtake what has gone the way before
		case r.Up != "" && r.Hash == s.hash:
		case r.Up != "" && r.Hash == before && change != nil:
			m.Set = change
		default:
			m.Set = s.whole()
		}
	case at.num == 0, r != nil && r.Up != "" && missing == nil && r.Hash != s.hash: // the source may not have it yet
		m.Set = s.whole()
	}
	if change != nil && change.Whole {
		m.Set = change
	}
	b.network.Subscribe(m)
}

// beginFar begins a key that the client has not named. An older edge may have
// begun it too, with a set of the same hash, whose names are not those of
// subscriptions that have begun here since (liveThere). If there may be such
// the subscribe goes to the source, whoever has a route: what is given from
// then on is of this set. So it does where links have costs: its way up is known
// then.
func (b *edge) beginFar(s *session, k api.Key) {
	var missing *api.Missing
	if b.network.Costly() || s.anySub(func(sub *sub) bool { return sub.since != api.Epoch{} }) {
		missing = &api.Missing{}
	}
	b.subscribeFar(s, k, resumed{}, s.hash, nil, missing)
	older := func(sub *sub) bool { return sub.updated || !s.awaitsSubscribed(sub.ID) || !s.conn.ready }
	// An earlier edge may have a backlog. After a restart, it is not known whether there was one.
	mayHaveRoamed := s.came != 0 || !s.fresh
	if in := b.inboxOf(k); in != nil && mayHaveRoamed && s.anySub(older) {
		b.outdate(in)
	}
}

// resumeFar is the subscribe of a hello. It goes all the way, with the whole set, if the
// source may not have heard of a subscription that has begun here: a junction with an equal
// set would keep that from it for ever.
func (b *edge) resumeFar(s *session, k api.Key, at resumed, before api.Hash, change *api.SetChange) {
	var missing *api.Missing
	if s.anyUnheard(k.Source) {
		change, missing = s.whole(), &api.Missing{}
	}
	b.subscribeFar(s, k, at, before, change, missing)
	if in := b.inboxOf(k); in != nil {
		b.outdate(in)
	}
}

// renew subscribes again, all the way to the source, and names what is missing.
func (b *edge) renew(in *inbox) {
	s := in.session
	b.stats.Renewals++
	if s.greeted || b.network.Reaches(in.key.Source) { // a long outage must not use up revisionRoom
		b.nextRevision(s)
		b.recordSession(s)
	}
	missing := &api.Missing{From: in.buf.Last + 1}
	if held := in.far.held; len(held) > 0 && in.far.head <= held[len(held)-1].To && !in.far.refused {
		i := len(held) - 1
		for i > 0 && held[i-1].To+1 >= held[i].From { // one renewal fills all holes
			i--
		}
		missing.To = held[i].From - 1
	}
	in.far.open, in.far.renewed, in.far.moved, in.far.refused = 0, b.period, false, false
	b.outdate(in)
	b.network.Subscribe(&api.SubscribeMessage{Key: in.key, Epoch: s.epoch, Num: in.buf.Last, Known: in.known(), Cursor: in.cursor(), Hash: s.hash, Set: s.whole(), Missing: missing})
}

// arrive takes an item into the inbox: what is before its turn is held until
// the replay has filled the gap before it.
func (b *edge) arrive(in *inbox, it api.Item) {
	want := in.buf.Last + 1
	if in.ended || it.To < it.From || it.To < want || it.Kind < api.ItemNotification || it.Kind > api.ItemPassed || it.Kind == api.ItemNotification && it.Reading == nil {
		return
	}
	if !b.admit(in, it.Incarnation) {
		return
	}
	if it.From < want {
		it.From = want
	}
	in.session.heardOf(in.key.Source, it.Set)
	f := in.far
	if it.Kind == api.ItemNotification {
		it.From = it.To
		if size := api.ItemSize(it.Reading, it.Names); size > b.cfg.Inbox.Bytes {
			it = api.Item{Kind: api.ItemGap, From: it.From, To: it.To, Why: api.WhyOverflow}
		} else if it.From > want && (len(f.held) >= b.cfg.Inbox.Count || f.bytes+size > b.cfg.Inbox.Bytes) {
			f.head = max(f.head, it.To) // no room: renewal brings it
			return
		}
	} else if it.From > want && len(f.held) >= 2*b.cfg.Inbox.Count {
		f.head = max(f.head, it.To)
		return
	}
	b.hold(in, it)
	b.drain(in)
}

// hold puts an item among those held. Of two that begin alike a notification
// stays; a range gives way to it.
func (b *edge) hold(in *inbox, it api.Item) {
	f := in.far
	at := sort.Search(len(f.held), func(i int) bool { return f.held[i].From >= it.From })
	if at < len(f.held) && f.held[at].From == it.From {
		old := f.held[at]
		if it.Kind != api.ItemNotification {
			if old.Kind == api.ItemNotification {
				if it.From++; it.From <= it.To {
					b.hold(in, it)
				}
			} else if it.To > old.To {
				f.held[at] = it
			}
			return
		}
		if old.Kind == api.ItemNotification {
			return
		}
		f.held = slices.Delete(f.held, at, at+1)
		if old.From++; old.From <= old.To {
			f.held = slices.Insert(f.held, at, old)
		}
	}
	f.held = slices.Insert(f.held, at, it)
	if it.Reading != nil {
		size := api.ItemSize(it.Reading, it.Names)
		f.bytes += size
		b.usage.early += int64(size)
	}
}

func (b *edge) unhold(in *inbox, it *api.Item) {
	if it.Reading != nil {
		size := api.ItemSize(it.Reading, it.Names)
		in.far.bytes -= size
		b.usage.early -= int64(size)
	}
}

// behind reports whether a set is newer than the session's: of a later attachment, or the
// store here has gone back. This edge cannot know which of its names have ended: what it has
// tested is held for the next hello.
func (s *session) behind(set api.Epoch) bool { return set.Compare(s.epoch) > 0 }

// drain delivers what is held, as far as nothing is missing before it.
func (b *edge) drain(in *inbox) {
	f := in.far
	for len(f.held) > 0 && f.held[0].From <= in.buf.Last+1 && !in.session.behind(f.held[0].Set) {
		it := f.held[0]
		b.unhold(in, &it)
		f.held = slices.Delete(f.held, 0, 1)
		want := in.buf.Last + 1
		if it.To < want {
			continue
		}
		it.From = want
		if it.Kind != api.ItemNotification {
			// What is held itself is not given up for a declared gap.
			next := slices.IndexFunc(f.held, func(h api.Item) bool { return h.Kind == api.ItemNotification && h.From >= want })
			if next >= 0 && f.held[next].From <= it.To {
				rest := it
				if rest.From = f.held[next].From + 1; rest.From <= rest.To {
					b.hold(in, rest)
				}
				if it.To = rest.From - 2; it.To < it.From {
					continue
				}
			}
		}
		b.deliver(in, it)
	}
	if len(f.held) == 0 {
		f.held = nil
	}
}

// deliver puts the item whose turn it is into the buffer.
func (b *edge) deliver(in *inbox, it api.Item) {
	buf := &in.buf
	switch it.Kind {
	case api.ItemGap:
		b.stats.Declared++
		buf.PushGap(it.From, it.To, it.Why, b.now)
		b.missed(in, it.To)
	case api.ItemPassed:
		buf.Last = it.To
		if !it.IsReplaced {
			b.missed(in, it.To)
		}
	default:
		names := in.members.liveThere(it.Names, it.Set)
		if len(names) < len(it.Names) {
			b.missed(in, it.To)
		}
		if it.To > in.far.snapshot.after { // a replay must not revive a state that the snapshot lacks
			in.noteStates(it.Reading, names, it.To)
		}
		if len(names) == 0 {
			b.stats.Passed++
			buf.Last = it.To
			return
		}
		b.settleNamed(in.session, names)
		in.points.prune(buf.Num + 1)
		in.points.add(it.From, it.Set)
		buf.Push(it.To, it.Reading, buf.Share(names, in.session.epoch.Revision, in.members.ends, api.NamesSize(names)), b.now)
		b.pump(in)
		if buf.Next < len(buf.Items) {
			b.bound(in.sequence)
		}
	}
}

// refreshKeys is what a period asks for at an edge: L1 for each of the
// client's keys whose source is elsewhere, or a renewal.
func (b *edge) refreshKeys(s *session) {
	for _, in := range append(make([]*inbox, 0, 8), s.inboxes...) { // a copy on the stack
		if in.far == nil || in.ended {
			continue
		}
		f, want := in.far, in.buf.Last+1
		missing := want <= f.head || len(f.held) > 0
		switch {
		case !missing:
			f.open, f.ends = 0, 0
		case f.open == want:
			f.ends++
		default:
			f.open, f.ends = want, 1
		}
		if f.moved && f.ends == 2 { // nobody tells what the old way has lost
			f.ends = 3
		}
		if !f.route.Current() {
			f.route = b.network.RouteOf(in.key)
		}
		r := f.route
		if r == nil || r.Up == "" || f.refused || missing && f.ends >= 3 {
			b.renew(in)
			continue
		}
		if b.tooDear(in, r) {
			b.improve(in, api.Missing{})
			continue
		}
		b.network.Tell(r.Up, &api.RefreshMessage{Key: in.key, Epoch: r.Epoch, Num: in.buf.Num, Known: max(r.Known, in.known()), Cursor: in.cursor()})
	}
}
