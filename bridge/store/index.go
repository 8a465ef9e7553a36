package store

import (
	"crypto/sha256"

	"go.etcd.io/bbolt"

	"callboard/bridge/overlay/api"
	"callboard/internal/smallmap"
)

// index is what the store's state is, without the bytes that the database
// has, and what of it the database does not have yet.
type index struct {
	stamp      api.Stamp
	stampDirty bool
	sessions   map[string]*sessionState
	entries    map[api.Handle]*entryState
	tasks      map[uint64]*taskState
	sharers    map[sharedKey]int // how many true states have each shared reading
	lastID     uint64            // of readings
	born       uint64            // tasks that have come

	dirty        map[place]api.Record // what the database lacks; nil: it has what is gone
	dirtyEntries map[api.Handle]bool
	dirtyTasks   []*taskState
	fresh        []*heldState // readings that the database does not have
	hits         []byte       // theirs, in one piece
	deletedIDs   []uint64     // readings that it has
}

// place is where the database has a record.
type place struct{ bucket, key string }

// put has a record be in its place, or (nil) nothing.
func (x *index) put(bucket, key []byte, r api.Record) {
	x.dirty[place{string(bucket), string(key)}] = r
}

// sessionState is what the store has of a session beside its record.
type sessionState struct {
	subs smallmap.Map[string, struct{}]
}

// entryState is a key of the local registry, with what is retained of it by number.
type entryState struct {
	record   api.EntryRecord
	members  map[string]bool // its own set
	trues    trueStates
	items    []itemState
	head     int
	removals int    // since items was last closed up
	since    uint64 // the newest reading when the entry came: those up to it are not its, though their hits may name its handle
	uneven   uint64 // up to here numbers may be gaps or passed over; after it all are notifications
}

func newIndex() *index {
	return &index{
		sessions: map[string]*sessionState{}, entries: map[api.Handle]*entryState{}, tasks: map[uint64]*taskState{},
		dirty: map[place]api.Record{}, dirtyEntries: map[api.Handle]bool{}, sharers: map[sharedKey]int{},
	}
}

// apply takes a record in, with what AppendRecord has made of it.
func (x *index) apply(r api.Record, encoded []byte) {
	switch r := r.(type) {
	case *api.StampRecord:
		x.stamp, x.stampDirty = r.Stamp, true
	case *api.ClaimRecord:
		var stands api.Record
		if r.Since != 0 {
			stands = r
		}
		x.put(bucketClaims, []byte(r.Robot), stands)
	case *api.TaskRecord, *api.TaskHeldRecord, *api.TaskAnsweredRecord, *api.TaskEndedRecord:
		x.task(r)
	case *api.SessionRecord:
		if x.sessions[r.Client] == nil {
			x.sessions[r.Client] = &sessionState{}
		}
		x.put(bucketSessions, []byte(r.Client), r)
	case *api.SessionEnded:
		if s := x.sessions[r.Client]; s != nil {
			for id := range smallmap.Keys(&s.subs) {
				x.put(bucketSubs, subKey(r.Client, id), nil)
			}
			delete(x.sessions, r.Client)
			x.put(bucketSessions, []byte(r.Client), nil)
		}
	case *api.SubscriptionRecord:
		if s := x.sessions[r.Client]; s != nil {
			smallmap.Put(&s.subs, r.Subscription.ID, struct{}{})
			x.put(bucketSubs, subKey(r.Client, r.Subscription.ID), r)
		}
	case *api.SubscriptionEnded:
		if s := x.sessions[r.Client]; s != nil && smallmap.Has(&s.subs, r.ID) {
			smallmap.Delete(&s.subs, r.ID)
			x.put(bucketSubs, subKey(r.Client, r.ID), nil)
		}
	case *api.RosterRecord:
		x.rosterRecord(r)
	case *api.PutRecord:
		x.putRecord(r)
	case *api.EntryRecord:
		e := x.entries[r.Handle]
		if e == nil {
			e = &entryState{since: x.lastID}
			x.entries[r.Handle] = e
		}
		num, next := max(e.record.Num, r.Num), max(e.record.Next, r.Next)
		if next > max(e.record.Next, num+1) { // numbers that nothing was kept of
			e.uneven = next - 1
		}
		e.record = *r
		e.record.Num, e.record.Next = num, next
		if !r.Own {
			x.dropMembers(r.Handle, e)
		}
		x.dirtyEntries[r.Handle] = true
	case *api.EntryEnded:
		if e := x.entries[r.Handle]; e != nil {
			for i := e.head; i < len(e.items); i++ {
				x.drop(&e.items[i])
			}
			x.dropMembers(r.Handle, e)
			x.endStates(e, "")
			delete(x.entries, r.Handle)
			x.dirtyEntries[r.Handle] = true
		}
	case *api.EntrySubscription:
		if e := x.entries[r.Handle]; e != nil {
			if e.members == nil {
				e.members = map[string]bool{}
			}
			e.members[r.Subscription.ID] = true
			x.put(bucketMembers, memberKey(r.Handle, r.Subscription.ID), r)
		}
	case *api.EntrySubscriptionEnded:
		if e := x.entries[r.Handle]; e != nil && e.members[r.ID] {
			delete(e.members, r.ID)
			x.put(bucketMembers, memberKey(r.Handle, r.ID), nil)
		}
	case *api.GivenRecord:
		x.given(r, encoded)
		x.states(r)
	case *api.StateRecord:
		if e := x.entries[r.Handle]; e != nil {
			x.putState(e, r)
		}
	case *api.StatesEnded:
		if e := x.entries[r.Handle]; e != nil {
			x.endStates(e, r.ID)
		}
	case *api.AckedRecord:
		x.acked(r.Handle, r.Num)
	case *api.GapRecord:
		x.gap(r)
	case *api.PassedRecord:
		x.passed(r.Handle, r.From, r.To)
	}
}

// rosterRecord keeps the names of another broker's robots, and their version.
func (x *index) rosterRecord(r *api.RosterRecord) {
	var stands api.Record
	if r.IsListed || r.Version > 0 {
		stands = r
	}
	x.put(bucketRosters, subKey(string(r.Source), r.Robot), stands)
}

// putRecord keeps a value. The record has its whole key, so a digest can stand for one that bbolt would refuse.
func (x *index) putRecord(r *api.PutRecord) {
	var stands api.Record
	if r.Value != "" {
		stands = r
	}
	key := subKey(string(r.Space), r.Key)
	if len(key) > bbolt.MaxKeySize {
		digest := sha256.Sum256(key)
		key = digest[:]
	}
	x.put(bucketValues, key, stands)
}

func (x *index) dropMembers(h api.Handle, e *entryState) {
	for id := range e.members {
		x.put(bucketMembers, memberKey(h, id), nil)
	}
	e.members = nil
}

func (x *index) given(r *api.GivenRecord, encoded []byte) {
	reading := &heldState{id: x.lastID + 1}
	for i := range r.Hits {
		x.hit(r.Hits[i].Handle, r.Hits[i].Seq, reading)
	}
	if reading.refs > 0 {
		x.lastID = reading.id
		from := len(x.hits)
		x.hits = append(x.hits, afterReading(encoded)...)
		reading.reading, reading.hits = r.Reading, x.hits[from:len(x.hits):len(x.hits)]
		x.fresh = append(x.fresh, reading)
	}
}

// hit notes that a key was given a reading.
func (x *index) hit(h api.Handle, seq uint64, reading *heldState) {
	e := x.entries[h]
	if e == nil || seq <= e.record.Num || len(e.items) > e.head && e.items[len(e.items)-1].to() >= seq {
		return
	}
	reading.refs++
	e.record.Next = max(e.record.Next, seq+1)
	e.append(itemState{seq, reading})
}

func (x *index) acked(h api.Handle, num uint64) {
	e := x.entries[h]
	if e == nil || num <= e.record.Num {
		return
	}
	e.record.Num, e.record.Next = num, max(e.record.Next, num+1)
	x.dirtyEntries[h] = true
	for e.head < len(e.items) && e.items[e.head].to() <= num {
		x.drop(&e.items[e.head])
		e.items[e.head] = itemState{}
		e.head++
	}
	if e.head == len(e.items) {
		if cap(e.items) > 64 {
			e.items = nil
		}
		e.items, e.head = e.items[:0], 0
	}
}

func (x *index) passed(h api.Handle, from, to uint64) {
	e := x.entries[h]
	if e == nil {
		return
	}
	i := e.find(from)
	j := i
	for j < len(e.items) && e.items[j].to() <= to {
		x.drop(&e.items[j])
		j++
	}
	e.remove(i, j)
	e.record.Next = max(e.record.Next, to+1)
	e.uneven = max(e.uneven, to)
	x.dirtyEntries[h] = true
}

// gap puts a gap in the place of what it covers.
func (x *index) gap(r *api.GapRecord) {
	e := x.entries[r.Handle]
	if e == nil || r.To < r.From || r.To <= e.record.Num {
		return
	}
	i := e.find(r.From)
	if k := e.find(r.New - 1); k < len(e.items) && e.items[k].gap() && e.items[k].from == r.From {
		i = k // the gap that grows: all places before it are free
	}
	j := i
	for j < len(e.items) && e.items[j].from <= r.To {
		x.drop(&e.items[j])
		j++
	}
	e.record.Next = max(e.record.Next, r.To+1)
	e.uneven = max(e.uneven, r.To)
	x.dirtyEntries[r.Handle] = true
	g := itemState{r.From, &heldState{last: r.To, why: r.Why}}
	if j == i { // nothing is there of it
		e.append(g)
		for k := len(e.items) - 1; k > e.head && e.items[k-1].from > g.from; k-- {
			e.items[k-1], e.items[k] = e.items[k], e.items[k-1]
		}
		return
	}
	e.items[j-1] = g
	e.remove(i, j-1)
}
