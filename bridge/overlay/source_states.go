package overlay

import (
	"cmp"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/bridge/overlay/internal/selector"
	"callboard/subscribe/protocol"
)

// falses lists a robot's true states by device and by what their subscriptions get of a
// reading, each list by subscription: what one notification can say of them.
func (e *entry) falses(robot string) (all [][]protocol.Matched, readings []*api.Reading) {
	type device struct {
		interf            string
		index             int
		reading, messages bool
	}
	no := false
	at := map[device]int{}
	for _, id := range e.stateIDs(robot) {
		st := cmp.Or(reconcile.GetState(&e.states, robot, id), reconcile.GetState(&e.states, robot, formerID(id)))
		if !st.Value {
			continue
		}
		named := []protocol.Matched{{ID: id, State: &no, Values: st.Values, Blind: true}}
		d := device{st.Reading.Interface, st.Reading.Index, protocol.WantsReading(named), protocol.WantsMessages(named)}
		i, known := at[d]
		if !known {
			i = len(all)
			at[d], all, readings = i, append(all, nil), append(readings, st.Reading)
		}
		if st.Reading.Time > readings[i].Time {
			readings[i] = st.Reading
		}
		all[i] = append(all[i], named...)
	}
	return all, readings
}

// endStates gives that states which were true of a robot have ended: it is away.
// Most are told by the robot's session as it ends; not those of a session that
// ended with the broker's process.
func (b *source) endStates(robot string) {
	var with []*entry
	for _, e := range b.entries {
		if reconcile.HasStates(&e.states, robot) && !e.ended {
			with = append(with, e)
		}
	}
	slices.SortFunc(with, func(e, f *entry) int { return cmp.Compare(e.handle, f.handle) })
	for _, e := range with {
		b.endStatesOf(e, robot)
	}
}

func (b *source) endStatesOf(e *entry, robot string) {
	all, readings := e.falses(robot)
	for _, names := range all {
		for i := range names {
			reconcile.DeleteState(&e.states, robot, names[i].ID)
		}
	}
	for i, names := range all {
		if names = e.liveNames(names, e.set); len(names) == 0 {
			continue
		}
		b.giveFalses(e, copyOf(readings[i]), names)
	}
}

// giveFalses gives the end of states ahead of the event that causes it, unless results of
// a set that is not yet in force must come first.
func (b *source) giveFalses(e *entry, r *api.Reading, names []protocol.Matched) {
	if len(e.early) > 0 || e.earlyLost > 0 {
		b.holdEarly(e, r, names, e.set)
	} else {
		b.give(e, r, names, e.installed, nil)
	}
}

// OnRecall answers with a key's states, oldest first, about ReplayBytes at a time. The
// states of one number go together.
func (b *source) OnRecall(from api.BrokerID, ask *api.Recall) {
	e := b.keys[ask.Key]
	if e == nil || e.ended || e.set > e.installed || b.awaitsCheck(e) {
		return
	}
	m := &api.Recalled{Asked: *ask, Hash: e.members.hash, Last: e.next - 1, Incarnation: e.history.Current(), Roster: e.buf.Roster, Version: b.own.version}
	b.markSent(e.sequence, m.Last)
	size := 0
	var previous api.HeldState
	for st := range reconcile.StatesAfter(&e.states, ask.After) {
		if isFormer(*st) {
			continue
		}
		m.More = size >= api.ReplayBytes && st.Seq > previous.Seq
		if m.More {
			break
		}
		size += api.ItemOverhead + len(st.Values)
		if st.Reading != previous.Reading { // a frame carries a reading once
			size += api.ReadingSize(st.Reading)
		}
		previous = api.HeldState{ID: st.ID, Seq: st.Seq, Reading: st.Reading, Values: st.Values, False: !st.Value, Blind: st.Blind}
		m.States = append(m.States, previous)
	}
	b.network.Route(from, m)
}

// countFarStates counts the keys whose edge is elsewhere. They have states only of this broker's robots.
func (b *source) countFarStates(fleet selector.Fleet) {
	for _, e := range b.entries { // order does not matter
		if e.inbox == nil {
			b.countSet(e.members, fleet, len(b.own.present))
		}
	}
}
