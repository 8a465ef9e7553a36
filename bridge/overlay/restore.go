package overlay

import (
	"cmp"
	"slices"
	"strconv"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// restore replays records. What does not fit together is left out: a store
// that lost its end may lack anything.
func (b *Broker) restore(records []api.Record) {
	for _, r := range records {
		if !api.CountedRecord(r, b.now) {
			b.stats.Uncounted++
			continue
		}
		switch r := r.(type) {
		case *api.StampRecord:
			b.source.stamp = max(b.source.stamp, r.Stamp)
		case *api.ClaimRecord:
			b.source.restoreClaim(r)
		case *api.SessionRecord:
			s := b.edge.sessions[r.Client]
			if s == nil {
				s = b.edge.newSession(r.Client, r.Session, r.Epoch)
			}
			s.birth, s.epoch, s.unsure = r.Session, r.Epoch, r.Unsure
		case *api.SessionEnded:
			if s := b.edge.sessions[r.Client]; s != nil {
				for _, in := range slices.Clone(s.inboxes) {
					b.edge.leave(in)
				}
				b.edge.endSession(s)
			}
		case *api.SubscriptionRecord:
			if s := b.edge.sessions[r.Client]; s != nil && r.Subscription != nil {
				added := b.edge.addSub(s, r.Subscription, r.Subscription.Hash(), r.Born)
				added.born, added.begun, added.since = r.Born, r.Born, api.Epoch{}
				s.epoch.Revision = max(s.epoch.Revision, r.Born)
			}
		case *api.SubscriptionEnded:
			if s := b.edge.sessions[r.Client]; s != nil && s.subs[r.ID] != nil {
				b.edge.endSub(s, s.subs[r.ID])
			}
		case *api.EntryRecord:
			b.restoreEntry(r)
		case *api.EntryEnded:
			if q := b.stored(r.Handle); q != nil {
				b.drop(q)
			}
		case *api.EntrySubscription:
			if e := b.source.entries[r.Handle]; e != nil && e.inbox == nil && r.Subscription != nil {
				b.putSub(e.members, r.Subscription, r.Subscription.Hash(), r.Born).born = r.Born
			}
		case *api.EntrySubscriptionEnded:
			if e := b.source.entries[r.Handle]; e != nil && e.inbox == nil && e.members.subs[r.ID] != nil {
				b.takeSub(e.members, e.members.subs[r.ID])
				e.members.ends++
			}
		case *api.GivenRecord:
			b.source.restoreGiven(r)
		case *api.AckedRecord:
			if q := b.stored(r.Handle); q != nil {
				q.buf.Drop(r.Num)
			}
			if e := b.source.entries[r.Handle]; e != nil {
				e.next = max(e.next, r.Num+1)
			}
		case *api.GapRecord:
			b.source.restoreGap(r)
		case *api.PassedRecord:
			b.source.restorePassed(r)
		case *api.StateRecord:
			switch e := b.source.entries[r.Handle]; {
			case e == nil || r.Reading == nil:
			case r.Seq == 0:
				reconcile.DeleteState(&e.states, r.Reading.Robot, r.ID)
			default:
				reconcile.PutState(&e.states, stateOf(r.Reading, protocol.Matched{ID: r.ID, State: new(true), Values: r.Values}, r.Seq))
			}
		case *api.StatesEnded:
			switch e := b.source.entries[r.Handle]; {
			case e == nil:
			case r.ID == "":
				e.states = stateTable{}
			default:
				reconcile.ForgetInTable(&e.states, r.ID)
			}
		case *api.RosterRecord:
			b.edge.roster(r.Source).kept.take(r)
		case *api.PutRecord:
			b.restoreValue(r)
		case *api.TaskRecord, *api.TaskHeldRecord, *api.TaskAnsweredRecord, *api.TaskEndedRecord:
			b.tasks.Restore(r)
		}
	}
	clear(b.out)
	clear(b.records)
	b.out, b.records = b.out[:0], b.records[:0]
}

// restoreValue takes a value of the overlay's own spaces, which is a number.
func (b *Broker) restoreValue(r *api.PutRecord) {
	if r.Space != api.SpaceSent && r.Space != api.SpaceForks {
		return
	}
	number, err := strconv.ParseUint(cmp.Or(r.Value, "0"), 10, 64)
	switch {
	case err != nil || number > api.MaxCounter(b.now):
		b.stats.Uncounted++
	case r.Space == api.SpaceSent:
		b.source.restoreSent(r, number)
	default:
		b.source.restoreFork(r.Key, number)
	}
}

// stored returns what a handle in records names.
func (b *Broker) stored(h api.Handle) *sequence {
	if e := b.source.entries[h]; e != nil {
		return e.sequence
	}
	if in := b.edge.far[h]; in != nil {
		return in.sequence
	}
	return nil
}

// drop ends a key whose edge or source is here.
func (b *Broker) drop(q *sequence) {
	if q.inbox != nil {
		b.edge.dropKey(q.inbox)
	} else {
		b.source.unsubscribe(q)
	}
}

func (b *Broker) restoreEntry(r *api.EntryRecord) {
	b.lastHandle = max(b.lastHandle, r.Handle)
	if r.Key.Source != b.cfg.ID {
		b.edge.restoreFar(r)
		return
	}
	s := b.edge.sessionOf(r.Key)
	e := b.source.entries[r.Handle]
	if e == nil {
		if s == nil && !r.Own || b.source.keys[r.Key] != nil {
			return
		}
		e = &entry{sequence: b.newSequence(r.Key, newSet(), 0), next: 1}
		e.handle, e.own = r.Handle, true
		b.source.index(e)
		e.epoch, e.set = r.Epoch, r.Set
	}
	switch {
	case r.Own && e.inbox != nil:
		b.edge.release(e.inbox)
	case !r.Own && e.inbox == nil && s != nil && s.local == nil:
		in := &inbox{session: s}
		b.source.takeHome(e.sequence, in, s.set, false)
		b.edge.addInbox(s, in)
	}
	if e.set != r.Set || len(e.sets) == 0 {
		e.sets.add(r.Set, r.Epoch)
	} else {
		e.sets.touch(r.Epoch)
	}
	e.epoch, e.set, e.ended = r.Epoch, r.Set, r.Ended
	if e.inbox != nil {
		own := e.inbox.session
		own.epoch.Revision = max(own.epoch.Revision, r.Set)
	}
	e.next = max(e.next, r.Next)
	e.buf.Drop(r.Num)
	e.buf.Last = max(e.buf.Last, e.next-1)
}

// settle makes of what was restored the same, whether it came record by record
// over days (a standby), at once, or from a store that has condensed it.
func (b *Broker) settle() {
	for _, s := range b.edge.sessions { // each by itself: order decides nothing
		s.seen, s.began = b.now, b.now
		s.endedAt = s.epoch // what ended before is not known
		s.ends++            // names in items may have ended: they are looked through
	}
	for _, e := range b.source.entries { // likewise
		if e.inbox == nil {
			e.members.ends++
		}
		e.sets = setPoints{{e.set, e.epoch}}
		for _, sub := range e.members.subs { // likewise
			sub.heard = e.epoch
		}
		e.buf.Retime(b.now, b.waitedSince)
	}
}

// waitedSince is when something began to wait that was restored, by the clock of
// this life. That of the earlier one may have been set otherwise: the time is not
// in the future, and half of what an inbox keeps things is left.
func (b *step) waitedSince(at api.Instant) api.Instant {
	return min(b.now, max(at, b.now-api.Instant(b.cfg.Inbox.Keep)/2))
}

// start begins the broker's life: all clients are absent, and the sets that
// are left go into the matcher.
func (b *Broker) start(in *api.Start) {
	lost := in.StoreLost
	b.started = true
	b.settle()
	b.source.startSent()
	b.source.startHistories()
	b.source.inherit(in)
	b.source.ownWhole = b.source.ownVersion()
	b.source.startClaims(in.Stopped)
	b.period = b.now + api.Instant(b.cfg.Heartbeat)
	known := b.source.stamp
	if known == 0 || lost {
		b.source.newStamp()
	} else {
		b.record(&api.StampRecord{Stamp: b.source.stamp})
	}
	for _, h := range base.SortedKeys(b.source.entries) {
		e := b.source.entries[h]
		e.seen = b.now
		if e.inbox == nil && lost {
			b.source.unsubscribe(e.sequence) // it ends by gone
			continue
		}
		if e.inbox == nil {
			b.source.restart(e.sequence)
		}
		if lost && !e.ended {
			e.ended = true
			b.source.recordEntry(e)
		}
		b.conflateAll(e.sequence)
	}
	if !lost && len(in.Robots) == 0 { // robots that continue from another side have no outage to extend
		b.source.deferLargeSets()
	}
	for _, s := range slices.Clone(b.edge.order) {
		if !lost || b.edge.doubt(s) {
			b.edge.startSession(s)
		}
	}
	for _, h := range base.SortedKeys(b.source.entries) { // all other robots are away now
		if e := b.source.entries[h]; !e.ended {
			for _, robot := range reconcile.TableRobots(&e.states) {
				if !slices.Contains(in.Robots, robot) {
					b.source.endStatesOf(e, robot)
				}
			}
		}
	}
	b.tasks.Start()
}
