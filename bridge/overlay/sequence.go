package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// sequence is what a broker keeps of a key: the notifications that its client has
// not acknowledged, and the set that names in them are of. A source retains it,
// an edge sends from it. Where both are one broker it is one: what waits for a
// client is kept, bounded, conflated and stored once.
type sequence struct {
	key       api.Key
	word      string     // the key's source, to the client
	handle    api.Handle // in records; 0: not stored
	own       bool       // it is numbered here
	anonymous bool       // its client has no id and is attached here: it is not stored
	ended     bool       // no more comes: after what is here the client is told that the sequence has ended
	limit     sentLimit  // whether outside is stored
	members   *set       // the session's if the edge is here, else the entry's
	buf       buffer.Buffer
	history   reconcile.History
	states    stateTable
	points    setPoints   // by which sets items were tested
	outside   uint64      // of an own one: the highest number that anyone beside this broker can know of
	ackedAt   api.Instant // when the client last acknowledged a new number
	inbox     *inbox      // that sends from it; nil: the edge is elsewhere

	asked    uint64 // changes of an own one's set that the matcher was told
	answered uint64 // of them
}

// newSequence returns one of which all up to num is acknowledged.
func (b *step) newSequence(k api.Key, members *set, num uint64) *sequence {
	if word := api.SourceWord(k.Source, k.Stamp); word != b.lastWord {
		b.lastWord = word
	}
	return &sequence{key: k, word: b.lastWord, members: members, buf: buffer.New(&b.usage.Usage, num)}
}

// onlyLatest reports whether all subscriptions that the notification names keep
// the latest only.
func (b *step) onlyLatest(q *sequence, it *buffer.Item) bool {
	if q.members.latest == 0 {
		return false
	}
	for n := range it.Names {
		if sub := q.live(it.Names[n].ID, it.Revision); sub == nil || !api.KeepsLatest(sub.Subscription) {
			return false
		}
	}
	return true
}

// alive takes the names of subscriptions that have ended out of the item at
// index i and reports whether there are others.
func (b *step) alive(q *sequence, i int) bool {
	it := &q.buf.Items[i]
	c := it.Content
	if c.Ends == q.members.ends {
		return len(c.Names) > 0
	}
	if c.Left == nil || c.Left.Ends != q.members.ends {
		names := q.liveNames(c.Names, c.Revision)
		if len(names) == len(c.Names) {
			c.Ends = q.members.ends
			return true
		}
		c.Left = c.With(names, q.members.ends)
	}
	it.Content = c.Left
	return len(it.Names) > 0
}

// pass passes the item at index i over: its numbers will be counted in skipped.
func (b *step) pass(q *sequence, i int) {
	it := q.buf.Items[i]
	q.buf.Kill(i)
	b.stats.Passed++
	if q.stored() && q.own {
		b.record(&api.PassedRecord{Handle: q.handle, From: it.From, To: it.To()})
	}
}

// stored reports whether the key outlives a crash: a client without id that is
// attached here does not.
func (q *sequence) stored() bool {
	return q.handle != 0 && !q.anonymous
}

// bound lets the newest item conflate what waits before it, and evicts
// as far as the limits ask for it.
func (b *step) bound(q *sequence) {
	buf := &q.buf
	if q.members.latest > 0 {
		b.conflate(q, len(buf.Items)-1)
		buf.Trim()
	}
	b.note(q)
	b.fitLimits(q)
}

func (b *step) recordGap(q *sequence, g buffer.Item, fresh uint64) {
	if q.stored() && q.own {
		b.record(&api.GapRecord{Handle: q.handle, From: g.From, To: g.To(), New: fresh, Why: g.Why})
	}
}

// expire gives up what has waited since before the given time, unless the client has made progress
// since. A replay at full speed leaves a backlog that a slow client may need hours for.
func (b *step) expire(q *sequence, before api.Instant) {
	if q.ackedAt >= before {
		return
	}
	for {
		i, ok := q.buf.OldestVictim()
		if !ok || q.buf.Items[i].At() >= before || !b.giveUp(q, api.WhyExpired) {
			return
		}
	}
}

// conflate takes the names of latest subscriptions in the item at index i out
// of the older item of the same device that waits.
func (b *step) conflate(q *sequence, i int) {
	buf := &q.buf
	it := &buf.Items[i]
	if it.Dead() || it.Gap() {
		return
	}
	older := make([]uint64, 0, 8) // on the stack
	for n := range it.Names {
		sub := q.live(it.Names[n].ID, it.Revision)
		if sub == nil || !api.KeepsLatest(sub.Subscription) {
			continue
		}
		d := buffer.Kept{ID: sub.ID, Device: buffer.DeviceOf(it.Reading)}
		old, known := buf.Newest[d]
		if buf.Newest == nil {
			buf.Newest = map[buffer.Kept]uint64{}
		}
		buf.Newest[d] = it.From
		if known && old != it.From && (len(older) == 0 || older[len(older)-1] != old) {
			older = append(older, old)
		}
	}
	slices.Sort(older)
	for _, old := range slices.Compact(older) {
		if j, found := buf.Find(old); found && j >= buf.Next && !buf.Items[j].Gap() {
			b.takeNames(q, j, it.From)
		}
	}
}

// takeNames takes the names whose newest item has the number newest out of the item at
// index i. That is shared with what has been sent, so the others are copied.
func (b *step) takeNames(q *sequence, i int, newest uint64) {
	it := &q.buf.Items[i]
	var kept []protocol.Matched
	for _, name := range it.Names {
		if q.buf.Newest[buffer.Kept{ID: name.ID, Device: buffer.DeviceOf(it.Reading)}] == newest {
			b.stats.Conflated++
		} else if q.live(name.ID, it.Revision) != nil {
			kept = append(kept, name)
		}
	}
	if len(kept) == 0 {
		b.passWaiting(q, i)
		return
	}
	if it.Own == 0 {
		it.Content = q.buf.Share(kept, it.Revision, it.Ends, it.Bytes)
	} else {
		it.Content = it.Content.With(kept, it.Ends)
	}
}

// conflateAll conflates all that waits, and bounds it: the client has gone.
func (b *step) conflateAll(q *sequence) {
	buf := &q.buf
	buf.Newest = nil
	if q.members.latest > 0 {
		for i := buf.Next; i < len(buf.Items); i++ {
			b.conflate(q, i)
		}
	}
	buf.Trim()
	b.fitLimits(q)
}

// retire drops all up to num: A1.
func (b *step) retire(q *sequence, num uint64) {
	if num <= q.buf.Num {
		return
	}
	q.buf.Drop(num)
	q.ackedAt = b.now
	b.markSent(q, num)
	if q.stored() {
		b.record(&api.AckedRecord{Handle: q.handle, Num: num})
	}
}

// live reports whether a name in an item of the given revision still is a
// subscription of the client: that of the set that it was tested by, if the
// source is here, and that at which it came, if it is elsewhere.
func (q *sequence) live(id string, revision uint64) *sub {
	sub := q.members.subs[id]
	if sub == nil || q.own && sub.born > revision || !q.own && sub.begun > revision {
		return nil
	}
	return sub
}

// liveNames leaves out the names that have ended. It returns the same slice if
// there are none, and nil if there are no others.
func (q *sequence) liveNames(names []protocol.Matched, revision uint64) []protocol.Matched {
	for i := range names {
		if q.live(names[i].ID, revision) != nil {
			continue
		}
		var kept []protocol.Matched
		for j := range names {
			if q.live(names[j].ID, revision) != nil {
				kept = append(kept, names[j])
			}
		}
		return kept
	}
	return names
}

// itemsOf returns what a buffer has of the numbers from…to, in order: items,
// gaps, and what was passed over between them.
func (b *step) itemsOf(q *sequence, from, to uint64) []api.Item {
	var items []api.Item
	passed := func(upTo uint64) {
		if from > upTo {
			return
		}
		if n := len(items); n > 0 && items[n-1].Kind == api.ItemPassed {
			items[n-1].To = upTo
		} else {
			items = append(items, api.Item{Kind: api.ItemPassed, From: from, To: upTo})
		}
		from = upTo + 1
	}
	buf := &q.buf
	if from <= min(buf.Num, to) { // A1: not retained any more
		items = append(items, api.Item{Kind: api.ItemGap, From: from, To: min(buf.Num, to), Why: api.WhyAcknowledged})
		from = min(buf.Num, to) + 1
	}
	at, _ := buf.Find(from)
	for i := at; i < len(buf.Items) && (buf.Items[i].Dead() || buf.Items[i].From <= to); i++ { // a gap lies after the dead items that it covers
		it := &buf.Items[i]
		switch {
		case it.Dead():
		case it.Gap():
			passed(it.From - 1)
			items = append(items, api.Item{Kind: api.ItemGap, From: max(it.From, from), To: min(it.To(), to), Why: it.Why})
			from = min(it.To(), to) + 1
		case q.liveNames(it.Names, it.Revision) == nil:
			passed(it.From)
		default:
			passed(it.From - 1)
			items = append(items, api.Item{
				Kind: api.ItemNotification, From: it.From, To: it.From, Reading: it.Reading, Names: q.liveNames(it.Names, it.Revision), Set: q.points.at(it.From),
			})
			from = it.From + 1
		}
	}
	passed(to)
	for i := range items {
		items[i].Incarnation = q.history.Current()
	}
	return items
}

// noteStates enters a notification's states into the sequence's table.
func (q *sequence) noteStates(r *api.Reading, names []protocol.Matched, seq uint64) {
	for i := range names {
		if hasState(names[i]) {
			reconcile.PutState(&q.states, stateOf(r, names[i], seq))
		}
	}
}

func stateOf(r *api.Reading, n protocol.Matched, seq uint64) state {
	return state{ID: n.ID, Robot: r.Robot, Value: *n.State, Blind: n.Blind, Seq: seq, Reading: api.ReadingFor(r, []protocol.Matched{n}), Values: n.Values}
}

// copyOf returns a reading that is sent again.
func copyOf(r *api.Reading) *api.Reading {
	return &api.Reading{Robot: r.Robot, Interface: r.Interface, Index: r.Index, Time: r.Time, JSON: r.JSON, Messages: r.Messages, Turn: r.Turn, Roster: r.Roster, Trial: r.Trial}
}
