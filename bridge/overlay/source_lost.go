package overlay

import (
	"cmp"
	"slices"

	"callboard/subscribe/protocol"
)

// stateKey identifies a change state within a sequence.
type stateKey struct{ id, robot string }

// lastState is the newest notification of a change state, true or false.
type lastState struct {
	reading *Reading
	name    protocol.Matched
	seq     uint64
	lost    bool // the client was sent a gap in its place
}

// lastStates holds a sequence's newest states until the client acknowledges them.
type lastStates map[stateKey]lastState

func (l *lastStates) note(r *Reading, names []protocol.Matched, seq uint64) {
	for i := range names {
		if names[i].State == nil {
			continue
		}
		if *l == nil {
			*l = lastStates{}
		}
		(*l)[stateKey{names[i].ID, r.Robot}] = lastState{reading: r.of(names[i : i+1]), name: names[i], seq: seq}
	}
}

// markLost marks the states that a gap covers.
func (l lastStates) markLost(from, to uint64) {
	for k, st := range l {
		if from <= st.seq && st.seq <= to {
			st.lost = true
			l[k] = st
		}
	}
}

// resendLost resends lost states under new numbers, oldest first, and forgets
// acknowledged ones. It runs once a period.
func (b *source) resendLost(q *sequence) {
	if len(q.states) == 0 {
		return
	}
	e := b.entries[q.handle]
	if e == nil || e.ended || e.set > e.installed { // a newer state may be waiting for its set
		return
	}
	var lost []lastState
	for k, st := range q.states {
		if st.lost {
			lost = append(lost, st)
		}
		if st.lost || st.seq <= q.buf.num {
			delete(q.states, k)
		}
	}
	slices.SortFunc(lost, func(x, y lastState) int {
		return cmp.Or(cmp.Compare(x.seq, y.seq), cmp.Compare(x.name.ID, y.name.ID))
	})
	for _, st := range lost {
		r := *st.reading
		r.Arrived, r.refs, r.bare = 0, 0, nil
		names := e.liveNames([]protocol.Matched{st.name}, e.set)
		if len(names) > 0 && toChanges(e.members.subs[st.name.ID]) && itemSize(&r, names) <= b.cfg.Inbox.Bytes {
			b.give(e, &r, names, e.set, nil)
		}
	}
}

// forget drops the states of subscriptions that end or restart.
func (l lastStates) forget(drop []string, put []*sub) {
	if len(l) == 0 {
		return
	}
	ids := map[string]bool{}
	for _, id := range drop {
		ids[id] = true
	}
	for _, sub := range put {
		ids[sub.ID] = true
	}
	for k := range l {
		if ids[k.id] {
			delete(l, k)
		}
	}
}
