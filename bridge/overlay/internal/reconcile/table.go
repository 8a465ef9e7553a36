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

// PutState adds a state, unless a newer one is there.
func PutState[R any](t *Table[R], s State[R]) {
	switch old := GetState(t, s.Robot, s.ID); {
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

// GetState returns a state, or nil.
func GetState[R any](t *Table[R], robot, id string) *State[R] { return t.robots[robot][id] }

// DeleteState removes a state.
func DeleteState[R any](t *Table[R], robot, id string) {
	if GetState(t, robot, id) == nil {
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

// ForgetInTable removes a subscription's states, and returns them sorted by robot.
func ForgetInTable[R any](t *Table[R], id string) (removed []State[R]) {
	count := t.counts[id]
	for robot, states := range t.robots { // sorted below
		if len(removed) == count {
			break
		}
		if s := states[id]; s != nil {
			removed = append(removed, *s)
			DeleteState(t, robot, id)
		}
	}
	slices.SortFunc(removed, func(a, b State[R]) int { return cmp.Compare(a.Robot, b.Robot) })
	return removed
}

// TableRobots lists the robots that have states, sorted.
func TableRobots[R any](t *Table[R]) []string { return keys(t.robots) }

// TableIDs lists the subscriptions that have a state for a robot, sorted.
func TableIDs[R any](t *Table[R], robot string) []string { return keys(t.robots[robot]) }

// StatesAfter returns the states numbered above seq, in sequence.
func StatesAfter[R any](t *Table[R], seq uint64) (all []State[R]) {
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

// ReplaceStates substitutes part of a snapshot for the states numbered after+1 to last.
func ReplaceStates[R any](t *Table[R], after, last uint64, part []State[R]) {
	for _, states := range t.robots { // order does not matter
		for _, s := range states {
			if after < s.Seq && s.Seq <= last {
				DeleteState(t, s.Robot, s.ID)
			}
		}
	}
	for _, s := range part {
		PutState(t, s)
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
