package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/internal/smallmap"
	"callboard/subscribe/protocol"
)

// inbox is what an edge broker keeps of one key for its client: it delivers
// in sequence, once, and keeps what the client has not acknowledged.
type inbox struct {
	*sequence
	session *session
	resumed uint64          // what the client had processed when it said hello
	told    uint64          // the highest number that the client has been told of on this connection
	counted []numbers       // gaps that are counted as lost, and may be sent again
	endTold bool            // that the sequence has ended it was told on this connection
	fetched bool            // a newer edge has taken over its items and gaps
	leaving bool            // this edge unsubscribes the key
	yields  bool            // the next item waits for its turn, a roster or a subscribed
	next    api.Stamp       // of the key that follows one that has ended; 0: not known
	far     *far            // of a key whose source is elsewhere
	client  protocol.Cursor // the number in its hello, and the incarnation that it knows
	roster  uint64          // events up to this version were sent
	watched bool            // the session is woken when nothing waits any more
}

func (b *edge) addInbox(s *session, in *inbox) {
	b.use(in.key.Source)
	if !s.follows(b, in.key.Source) && smallmap.Has(&s.feeds, in.key.Source) {
		s.feed(in.key.Source).Unload()
	}
	b.review(s)
	at, _ := slices.BinarySearchFunc(s.inboxes, in.key, func(in *inbox, k api.Key) int { return in.key.Compare(k) })
	s.inboxes = slices.Insert(s.inboxes, at, in)
	if in.far != nil {
		s.heardOf(in.key.Source, api.Epoch{}) // of no set yet
	}
}

// inboxOf returns the session's inbox of a source.
func (s *session) inboxOf(word string) *inbox {
	for _, in := range s.inboxes {
		if in.word == word {
			return in
		}
	}
	return nil
}

// leave ends a key here (U1 at the edge): its inbox goes, its entry in the
// local registry, and by unsubscribe what there is of it at others.
func (b *edge) leave(in *inbox) {
	if in.ended || !b.networked {
		b.dropKey(in)
		return
	}
	in.leaving = true
	b.network.UnsubscribeKey(b.cfg.ID, in.key, b.network.Path(in.key.Source))
}

// dropKey takes an inbox away, and its key if it is in the local registry.
func (b *edge) dropKey(in *inbox) {
	if !in.ended {
		b.network.DropRoute(in.key)
	}
	b.dropInbox(in)
}

// dropInbox does so and leaves the route.
func (b *edge) dropInbox(in *inbox) {
	s := in.session
	if at := slices.Index(s.inboxes, in); at >= 0 {
		s.inboxes = slices.Delete(s.inboxes, at, at+1)
		b.unuse(in.key.Source)
	}
	if s.local == in {
		s.local = nil
	}
	if in.own {
		b.source.unsubscribe(in.sequence)
		return
	}
	b.dropFar(in)
	if !in.fetched {
		b.countUnreported(in.sequence)
	}
	in.buf.Free()
}

// pump sends what waits, as far as the window goes.
func (b *edge) pump(in *inbox) {
	s, buf := in.session, &in.buf
	if s.conn == nil || !s.conn.ready {
		return
	}
	if in.told < buf.Num && buf.Num > 0 { // acknowledged once, and now asked for again
		b.tellGap(in, buf.Num, api.WhyAcknowledged)
	}
	all := b.sendWaiting(in)
	if buf.Dead > 0 {
		buf.Trim()
	}
	if !all {
		return
	}
	if in.watched && !b.expects(in) {
		in.watched = false
		b.wake(s)
	}
	if len(buf.Newest) > 0 {
		clear(buf.Newest) // nothing waits
	}
	if in.ended {
		b.tellEnd(in)
	}
}

// sendWaiting sends items, or passes them over, up to the first that has to wait. It
// reports whether there is none.
func (b *edge) sendWaiting(in *inbox) (all bool) {
	s, buf := in.session, &in.buf
	first := buf.Next
	for ; buf.Next < len(buf.Items); buf.Next++ {
		it := &buf.Items[buf.Next]
		switch {
		case it.Dead():
			continue
		case it.Gap():
			if !b.mayTell(in) {
				return false
			}
			b.tellGap(in, it.To(), it.Why)
			buf.MergeSent()
			continue
		case !s.conn.rights.allow(it.Reading.Robot) || !b.alive(in.sequence, buf.Next):
			b.pass(in.sequence, buf.Next)
			continue
		case s.skips && in.wasSkipped(it):
			s.markStates(it.Reading.Robot, it.Names)
			b.touch(s)
			b.pass(in.sequence, buf.Next)
			continue
		case in.far != nil && len(s.pending) > 0 && slices.ContainsFunc(it.Names, func(n protocol.Matched) bool { return s.awaitsSubscribed(n.ID) }):
			in.yields, s.waits = true, true
			return false
		case !b.precede(in, it.Reading) || !b.mayGo(in, buf.Next):
			return false
		case it.Reading.Turn != 0 && it.From > in.client.Seq:
			if wait, late := b.inTurn(in, it.Reading); wait {
				if in.watched && buf.Next > first { // another inbox may have waited for those items
					b.wake(s)
				}
				return false
			} else if late {
				b.dropLate(in)
				buf.Next-- // it may be a gap now
				continue
			}
		}
		names := b.news(in, it.From, it.Reading, it.Names)
		if len(names) == 0 {
			b.pass(in.sequence, buf.Next)
			continue
		}
		b.tellIncarnation(in)
		latest := b.onlyLatest(in.sequence, it)
		buf.Send(latest)
		b.stats.Notified++
		b.put(&api.Notify{Conn: s.conn.id, Source: in.word, Seq: it.From, Skipped: it.From - in.told - 1, Reading: it.Reading, Latest: latest, Subscriptions: names})
		b.markTold(in, it.From)
	}
	return true
}

// markTold takes note that the client knows of all up to a number.
func (b *edge) markTold(in *inbox, to uint64) {
	in.told = to
	b.markSent(in.sequence, to)
}

// known is the highest number that this broker knows to have been given; for a
// key of its own, the highest that others can know of.
func (in *inbox) known() uint64 {
	if in.own {
		return in.outside
	}
	known := in.cursor().Seq
	if f := in.far; f != nil {
		known = max(known, f.head)
		if n := len(f.held); n > 0 {
			known = max(known, f.held[n-1].To)
		}
	}
	return known
}

// KnownOf is the highest number of a key that an edge here knows of; 0 without.
func (b *edge) KnownOf(k api.Key) uint64 {
	if in := b.inboxOf(k); in != nil {
		return in.known()
	}
	return 0
}

// mayGo reports whether the notification at index i may go out: the window has
// room, and if only latest names it none of its device is out. What waits for
// that is conflated, so that the next one that goes is the newest.
func (b *edge) mayGo(in *inbox, i int) bool {
	buf, it := &in.buf, &in.buf.Items[i]
	if buf.Flight.Count == 0 {
		return true
	}
	if buf.Flight.Count >= in.session.conn.window || buf.Flight.Bytes+it.Size() > b.windowBytes {
		return false
	}
	return !b.onlyLatest(in.sequence, it) || !buf.Outstanding(it.Reading)
}

// mayTell reports whether the gap that is next may go: only with what comes
// after it, since it may grow until then.
func (b *edge) mayTell(in *inbox) bool {
	i, ok := in.buf.Waits(in.buf.Next + 1)
	return !ok || in.buf.Items[i].Gap() || b.mayGo(in, i)
}

func (b *edge) tellGap(in *inbox, to uint64, why api.Why) {
	if in.session.changes > 0 {
		b.setUnsettled(in.session, true)
		b.review(in.session)
	}
	b.tellIncarnation(in)
	from := in.told + 1
	if from <= to {
		b.countGap(in, numbers{from, to}, why)
	}
	b.markTold(in, to)
	b.stats.Gaps++
	b.send(in.session.conn.id, &protocol.Gap{Op: protocol.OpGap, Source: in.word, From: from, To: &to, Why: why.String()})
}

// tellEnd says that the sequence has ended and which follows it. Nothing more
// is kept of it but what the client has not acknowledged.
func (b *edge) tellEnd(in *inbox) {
	if !in.endTold {
		in.endTold = true
		b.stats.Gaps++
		gap := &protocol.Gap{Op: protocol.OpGap, Source: in.word, From: in.told + 1, Why: api.WhyLost.String()}
		if next := in.session.follower(in.key.Source); next != nil {
			gap.Next = next.word
		} else { // the successor is unknown or has a tombstone, and the registry repeats no answer unasked
			in.session.lookAgain()
			in.session.answer = 0
		}
		b.send(in.session.conn.id, gap)
	}
	if in.buf.Empty() {
		b.leave(in)
	}
}

// follower returns the live inbox of a source broker, nil if there is none.
func (s *session) follower(source api.BrokerID) *inbox {
	for _, in := range s.inboxes {
		if in.key.Source == source && !in.ended {
			return in
		}
	}
	return nil
}

// ack takes the client's acknowledgement of all up to a number.
func (b *edge) ack(a *api.Ack) {
	s := b.attached(a.Conn, "")
	if s == nil {
		return
	}
	s.predecessor.confirmReport()
	if a.Source == protocol.Corrections {
		s.corrections.ack(a.Num)
		b.retry(s)
		return
	}
	in := s.inboxOf(a.Source)
	if in == nil {
		if _, _, err := api.ParseSourceWord(a.Source); err != nil {
			b.fail(a.Conn, "", protocol.BadMessage, "ack: %v", err)
		}
		return // of a sequence that has ended
	}
	if a.Num > in.buf.Last {
		b.fail(a.Conn, "", protocol.BadMessage, "ack: num is %d, but the last of source %s is %d", a.Num, in.word, in.buf.Last)
		return
	}
	b.acknowledge(in, a.Num)
	b.pump(in)
	b.pumpYielding(s)
}

// acknowledge drops all up to num: A1.
func (b *edge) acknowledge(in *inbox, num uint64) {
	if num <= in.buf.Num {
		return
	}
	b.retire(in.sequence, num)
	in.told = max(in.told, num)
	if in.far != nil {
		b.drain(in)
	}
}
