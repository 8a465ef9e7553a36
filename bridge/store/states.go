package store

import (
	"encoding/binary"

	"callboard/bridge/overlay/api"
)

// minSharers is how many states a notification must make true for its reading to be stored apart from them.
const minSharers = 4

// stateKey names a state of a subscription to changes and a robot that was given
// as true.
type stateKey struct {
	handle    api.Handle
	id, robot string
}

func (k stateKey) bytes() []byte {
	return append(append(memberKey(k.handle, k.id), 0), k.robot...)
}

// sharedKey names the notification whose reading several true states share.
type sharedKey struct {
	handle api.Handle
	seq    uint64
}

func (k sharedKey) bytes() []byte {
	return binary.BigEndian.AppendUint64(number(uint64(k.handle)), k.seq)
}

// trueStates is an entry's true states by subscription and robot. A value is the number of the
// state's shared reading, or 0 if its record has the whole reading.
type trueStates map[string]map[string]uint64

// states follows the states of subscriptions to changes. Those that are true are
// kept, each with the reading that it was given with.
func (x *index) states(r *api.GivenRecord) {
	for i := range r.Hits {
		if e := x.entries[r.Hits[i].Handle]; e != nil {
			x.applyStatesOf(e, &r.Hits[i], r.Reading)
		}
	}
}

func (x *index) applyStatesOf(e *entryState, h *api.GivenHit, reading *api.Reading) {
	isShared := countTrue(h) >= minSharers
	stored := reading
	if isShared {
		stored = &api.Reading{Robot: reading.Robot, Interface: reading.Interface, Index: reading.Index, Time: reading.Time, Turn: reading.Turn}
	}
	for i := range h.Names {
		name := &h.Names[i]
		if name.State == nil {
			continue
		}
		k := stateKey{h.Handle, name.ID, reading.Robot}
		if !*name.State {
			x.endState(e, k)
			continue
		}
		x.putState(e, &api.StateRecord{Handle: h.Handle, ID: name.ID, Seq: h.Seq, Reading: stored, Values: name.Values})
		if isShared {
			x.shareReading(e, k, h.Seq)
		}
	}
	if isShared {
		x.put(bucketShared, sharedKey{h.Handle, h.Seq}.bytes(), &api.StateRecord{Handle: h.Handle, Seq: h.Seq, Reading: reading})
	}
}

func countTrue(h *api.GivenHit) (count int) {
	for i := range h.Names {
		if state := h.Names[i].State; state != nil && *state {
			count++
		}
	}
	return count
}

// putState takes a state that is true, or (without a number) one that is not any more.
func (x *index) putState(e *entryState, r *api.StateRecord) {
	k := stateKey{r.Handle, r.ID, r.Reading.Robot}
	if r.Seq == 0 {
		x.endState(e, k)
		return
	}
	if e.trues == nil {
		e.trues = trueStates{}
	}
	robots := e.trues[k.id]
	if robots == nil {
		robots = map[string]uint64{}
		e.trues[k.id] = robots
	}
	x.releaseReading(sharedKey{k.handle, robots[k.robot]})
	robots[k.robot] = 0
	x.put(bucketStates, k.bytes(), r)
}

func (x *index) endState(e *entryState, k stateKey) {
	robots := e.trues[k.id]
	seq, isTrue := robots[k.robot]
	if !isTrue {
		return
	}
	x.releaseReading(sharedKey{k.handle, seq})
	delete(robots, k.robot)
	if len(robots) == 0 {
		delete(e.trues, k.id)
	}
	x.put(bucketStates, k.bytes(), nil)
}

// endStates forgets the states of a subscription, or ("") of all.
func (x *index) endStates(e *entryState, id string) {
	if id != "" {
		x.endStatesOf(e, id)
		return
	}
	for each := range e.trues { // the order decides nothing
		x.endStatesOf(e, each)
	}
}

func (x *index) endStatesOf(e *entryState, id string) {
	for robot := range e.trues[id] { // the order decides nothing
		x.endState(e, stateKey{e.record.Handle, id, robot})
	}
}

// shareReading notes that a state that was just put has the shared reading of a number.
func (x *index) shareReading(e *entryState, k stateKey, seq uint64) {
	e.trues[k.id][k.robot] = seq
	x.sharers[sharedKey{k.handle, seq}]++
}

// releaseReading deletes a shared reading with its last state. The number 0 names none.
func (x *index) releaseReading(k sharedKey) {
	if k.seq == 0 {
		return
	}
	x.sharers[k]--
	if x.sharers[k] == 0 {
		delete(x.sharers, k)
		x.put(bucketShared, k.bytes(), nil)
	}
}

// sharedReadings is the bucket of shared readings while a database is loaded.
type sharedReadings map[sharedKey]*api.Reading

func (all sharedReadings) load(_ []byte, d *decoder) error {
	r := &api.StateRecord{}
	d.fields(r)
	all[sharedKey{r.Handle, r.Seq}] = r.Reading
	return d.err
}

// loadState restores a state with its whole reading.
func (s *Store) loadState(d *decoder, all sharedReadings) error {
	r := &api.StateRecord{}
	d.fields(r)
	if d.err != nil {
		return d.err
	}
	shared := all[sharedKey{r.Handle, r.Seq}]
	isShared := shared != nil && api.ReadingSize(r.Reading) == 0 && shared.Robot == r.Reading.Robot && shared.Time == r.Reading.Time
	if isShared {
		r.Reading = shared
	}
	s.restore(r)
	if e := s.index.entries[r.Handle]; e != nil && isShared && r.Seq != 0 {
		s.index.shareReading(e, stateKey{r.Handle, r.ID, shared.Robot}, r.Seq)
	}
	return nil
}

// dropUnused deletes the shared readings without a state. Release 0.8 leaves those, because it ignores their bucket.
func (x *index) dropUnused(all sharedReadings) {
	for k := range all {
		if x.sharers[k] == 0 {
			x.put(bucketShared, k.bytes(), nil)
		}
	}
}
