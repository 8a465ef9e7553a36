package overlay

import (
	"slices"
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// When a subscription changes, its source forgets its states, but the client keeps a true one
// until the first new result. The source keeps that as a former state, so that an outage
// still ends it in the sequence. Former states are in the same table and records as the others,
// under an id that no subscription can have.

const formerPrefix = "\x01"

func formerID(id string) string { return formerPrefix + id }

func isFormer(st state) bool { return strings.HasPrefix(st.ID, formerPrefix) }

// stateIDs lists the subscriptions that have a state or a former state for a robot, sorted.
func (e *entry) stateIDs(robot string) []string {
	ids := reconcile.TableIDs(&e.states, robot)
	for i, id := range ids {
		ids[i] = strings.TrimPrefix(id, formerPrefix)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// forgetStates forgets the states of subscriptions that end or restart.
func (b *source) forgetStates(e *entry, drop []string, put []*sub) {
	var former []state
	for _, sub := range put {
		for _, st := range b.takeStates(e, sub.ID) {
			if st.Value && toChanges(sub) && sub.selector.Matches(st.Robot) {
				st.ID = formerID(sub.ID)
				former = append(former, st)
			}
		}
	}
	for _, id := range drop {
		b.takeStates(e, id)
	}
	for _, st := range former {
		reconcile.PutState(&e.states, st)
		if e.stored() {
			b.record(&api.StateRecord{Handle: e.handle, ID: st.ID, Seq: st.Seq, Reading: copyOf(st.Reading), Values: st.Values})
		}
	}
}

// takeStates removes and returns a subscription's states, including the former ones.
func (b *source) takeStates(e *entry, id string) (all []state) {
	for _, name := range []string{id, formerID(id)} {
		removed := reconcile.ForgetInTable(&e.states, name)
		if len(removed) > 0 && e.stored() {
			b.record(&api.StatesEnded{Handle: e.handle, ID: name})
		}
		all = append(all, removed...)
	}
	return all
}

// noteStates enters a notification's states into a key's table, in place of any former ones.
func (b *source) noteStates(e *entry, r *api.Reading, names []protocol.Matched, seq uint64) {
	e.noteStates(r, names, seq)
	for _, name := range names {
		if !hasState(name) || reconcile.GetState(&e.states, r.Robot, formerID(name.ID)) == nil {
			continue
		}
		reconcile.DeleteState(&e.states, r.Robot, formerID(name.ID))
		if e.stored() {
			b.record(&api.StateRecord{Handle: e.handle, ID: formerID(name.ID), Reading: &api.Reading{Robot: r.Robot}})
		}
	}
}
