package overlay

import (
	"cmp"
	"slices"

	"callboard/bridge/overlay/api"
)

// After a restart, the first readings produce every state again. With many states of absent clients,
// that would delay the readings of present ones. So the matcher gets the change subscriptions of the
// largest clients later, one client at a time, or as soon as that client returns.

const (
	startStates   = 50_000              // are installed at the start
	timeEachState = api.Second / 50_000 // about four times the CPU time of a state's first result
)

// deferredQueue holds the keys whose change subscriptions wait to be installed, smallest first.
type deferredQueue struct {
	keys   []deferredKey
	nextAt api.Instant
}

type deferredKey struct {
	handle api.Handle
	states int
}

func (q *deferredQueue) due() api.Instant {
	if len(q.keys) == 0 {
		return api.Never
	}
	return q.nextAt
}

// pause leaves the matcher time for so many new states.
func (q *deferredQueue) pause(now api.Instant, states int) {
	q.nextAt = now + api.Instant(states)*api.Instant(timeEachState)
}

// deferLargeSets chooses the restored keys of this edge that do not fit into startStates.
func (b *source) deferLargeSets() {
	var keys []deferredKey
	for _, e := range b.entries { // sorted below
		if e.inbox != nil && !e.ended && e.members.changes > 0 {
			keys = append(keys, deferredKey{e.handle, mostStates(e.members, len(b.claimed))})
		}
	}
	slices.SortFunc(keys, func(p, q deferredKey) int {
		return cmp.Or(cmp.Compare(p.states, q.states), cmp.Compare(p.handle, q.handle))
	})
	total := 0
	for _, key := range keys {
		total += key.states
		if total > startStates {
			b.entries[key.handle].isDeferred = true
			b.deferred.keys = append(b.deferred.keys, key)
		}
	}
	b.deferred.pause(b.now, startStates)
}

// mostStates returns how many states a set can have for so many robots.
func mostStates(s *set, robots int) (states int) {
	for _, sub := range s.subs { // order does not matter
		if !toChanges(sub) {
			continue
		}
		if names := sub.selector.Names(); names != nil {
			states += min(len(names), robots)
		} else {
			states += robots
		}
	}
	return states
}

// reportDeferred gives each deferred key a gap. It is stored before any reading, so a crash cannot hide the loss.
func (b *source) reportDeferred() {
	for _, key := range b.deferred.keys {
		if e := b.entries[key.handle]; e != nil {
			b.giveUntestedGap(e)
		}
	}
}

// installNextDeferred installs the next key's change subscriptions, if they are due.
func (b *source) installNextDeferred() {
	for b.now >= b.deferred.due() {
		key := b.deferred.keys[0]
		b.deferred.keys = b.deferred.keys[1:]
		if e := b.entries[key.handle]; e != nil && b.installDeferred(e) {
			b.deferred.pause(b.now, key.states)
		}
	}
}

// installDeferred installs a key's change subscriptions, and reports whether they were waiting.
func (b *source) installDeferred(e *entry) bool {
	if !e.isDeferred || e.ended {
		return false
	}
	b.install(e, false, nil, nil, nil)
	return true
}

// withChangeSubscriptions returns the change subscriptions of a set, and the other subscriptions of put.
func withChangeSubscriptions(put []*sub, members *set) []*sub {
	changes := slices.DeleteFunc(members.sorted(), func(s *sub) bool { return !toChanges(s) })
	return append(changes, slices.DeleteFunc(slices.Clone(put), toChanges)...)
}
