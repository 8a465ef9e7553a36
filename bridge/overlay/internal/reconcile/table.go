package reconcile

import (
	"cmp"
	"maps"
	"slices"
)

// State is the value of a change subscription for one robot. R is the type of readings.
type State[R any] struct {
	ID, Robot string
	Value     bool
	Blind     bool   // Value is false only because an input is missing
	Seq       uint64 // of the notification that carries it
	Reading   R
	Values    []byte // of a subscription that selects
}

// Table holds the newest states of a sequence, delivered or not. The zero value is empty.
type Table[R any] struct {
	robots map[string]map[string]*State[R]
	counts map[string]int // of states by subscription, so that Forget need not search for a new one
}

// Put adds a state, unless a newer one is there.
func (t *Table[R]) Put(s State[R]) {
	switch old := t.Get(s.Robot, s.ID); {
	case old == nil:
		if t.robots[s.Robot] == nil {
			put(&t.robots, s.Robot, map[string]*State[R]{})
		}
		t.robots[s.Robot][s.ID] = new(s)
		put(&t.counts, s.ID, t.counts[s.ID]+1)
	case old.Seq <= s.Seq:
		*old = s
	}
}

// Get returns a state, or nil.
func (t *Table[R]) Get(robot, id string) *State[R] { return t.robots[robot][id] }

// Delete removes a state.
func (t *Table[R]) Delete(robot, id string) {
	if t.Get(robot, id) == nil {
		return
	}
	t.counts[id]--
	if t.counts[id] == 0 {
		delete(t.counts, id)
	}
	if delete(t.robots[robot], id); len(t.robots[robot]) == 0 {
		delete(t.robots, robot)
	}
}

// Forget removes a subscription's states, and returns them sorted by robot.
func (t *Table[R]) Forget(id string) (removed []State[R]) {
	count := t.counts[id]
	for robot, states := range t.robots { // sorted below
		if len(removed) == count {
			break
		}
		if s := states[id]; s != nil {
			removed = append(removed, *s)
			t.Delete(robot, id)
		}
	}
	slices.SortFunc(removed, func(a, b State[R]) int { return cmp.Compare(a.Robot, b.Robot) })
	return removed
}

// Robots lists the robots that have states, sorted.
func (t *Table[R]) Robots() []string { return keys(t.robots) }

// IDs lists the subscriptions that have a state for a robot, sorted.
func (t *Table[R]) IDs(robot string) []string { return keys(t.robots[robot]) }

// After returns the states numbered above seq, in sequence.
func (t *Table[R]) After(seq uint64) (all []State[R]) {
	for _, states := range t.robots { // sorted below
		for _, s := range states {
			if s.Seq > seq {
				all = append(all, *s)
			}
		}
	}
	slices.SortFunc(all, func(a, b State[R]) int {
		return cmp.Or(cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.Robot, b.Robot), cmp.Compare(a.ID, b.ID))
	})
	return all
}

// Replace substitutes part of a snapshot for the states numbered after+1 to last.
func (t *Table[R]) Replace(after, last uint64, part []State[R]) {
	for _, states := range t.robots { // order does not matter
		for _, s := range states {
			if after < s.Seq && s.Seq <= last {
				t.Delete(s.Robot, s.ID)
			}
		}
	}
	for _, s := range part {
		t.Put(s)
	}
}

func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}

func keys[V any](m map[string]V) []string {
	if len(m) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(m))
}
