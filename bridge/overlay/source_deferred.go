package overlay

import (
	"cmp"
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/selector"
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

	withoutGap []api.Handle // keys that were deferred, and have missed no reading yet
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
	fleet := selector.Fleet{Names: maps.Keys(b.claimed), Size: len(b.claimed)} // order does not matter
	var keys []deferredKey
	for _, e := range b.entries { // sorted below
		if e.inbox != nil && !e.ended && e.members.changes > 0 {
			keys = append(keys, deferredKey{e.handle, e.members.changeSelectors.Count(fleet)})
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
			b.deferred.withoutGap = append(b.deferred.withoutGap, key.handle)
		}
	}
	b.deferred.pause(b.now, startStates)
}

// reportDeferred gives one gap to each key that will miss readings of a robot that has come up.
// The gap precedes those readings, so a crash cannot hide the loss.
func (b *source) reportDeferred(robot string) {
	var withoutGap []api.Handle
	for _, handle := range b.deferred.withoutGap {
		e := b.entries[handle]
		if e == nil || e.ended || !e.lacksDeferred() {
			continue
		}
		if e.members.wants(robot) {
			b.giveUntestedGap(e)
		} else {
			withoutGap = append(withoutGap, handle)
		}
	}
	b.deferred.withoutGap = withoutGap
}

// lacksDeferred reports whether the matcher has yet to confirm the key's deferred subscriptions.
func (e *entry) lacksDeferred() bool { return e.isDeferred || e.answered < e.deferredAsk }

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
