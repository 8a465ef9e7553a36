package reconcile

import (
	"cmp"
	"iter"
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
	robots   map[string]map[string]*row[R]
	counts   map[string]int     // of states by subscription, so that Forget need not search for a new one
	numbered map[uint64]*row[R] // the first row of each number, so that a part of a snapshot costs only its own states
	highest  uint64             // no state has a higher number
}

// row is a state in the list of those that have its number.
type row[R any] struct {
	State[R]
	previous, next *row[R]
}

func linkRow[R any](t *Table[R], r *row[R]) {
	r.previous = nil
	r.next = t.numbered[r.Seq]
	if r.next != nil {
		r.next.previous = r
	}
	put(&t.numbered, r.Seq, r)
	t.highest = max(t.highest, r.Seq)
}

func unlinkRow[R any](t *Table[R], r *row[R]) {
	if r.next != nil {
		r.next.previous = r.previous
	}
	switch {
	case r.previous != nil:
		r.previous.next = r.next
	case r.next != nil:
		t.numbered[r.Seq] = r.next
	default:
		delete(t.numbered, r.Seq)
	}
}

// PutState adds a state, unless a newer one is there.
func PutState[R any](t *Table[R], s State[R]) {
	r := t.robots[s.Robot][s.ID]
	switch {
	case r == nil:
		if t.robots[s.Robot] == nil {
			put(&t.robots, s.Robot, map[string]*row[R]{})
		}
		r = &row[R]{}
		t.robots[s.Robot][s.ID] = r
		put(&t.counts, s.ID, t.counts[s.ID]+1)
	case r.Seq <= s.Seq:
		unlinkRow(t, r)
	default:
		return
	}
	r.State = s
	linkRow(t, r)
}

// GetState returns a state, which must not be changed, or nil.
func GetState[R any](t *Table[R], robot, id string) *State[R] {
	if r := t.robots[robot][id]; r != nil {
		return &r.State
	}
	return nil
}

// HasStates reports whether a robot has a state.
func HasStates[R any](t *Table[R], robot string) bool { return len(t.robots[robot]) > 0 }

// DeleteState removes a state.
func DeleteState[R any](t *Table[R], robot, id string) {
	r := t.robots[robot][id]
	if r == nil {
		return
	}
	unlinkRow(t, r)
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
			removed = append(removed, s.State)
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

// numbersBetween yields the numbers from after+1 to last that have states, in order. It counts
// up for as long as that is cheaper than visiting all numbers of the table.
func numbersBetween[R any](t *Table[R], after, last uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		seq := after
		end := min(last, t.highest)
		for tries := len(t.numbered); tries > 0 && seq < end; tries-- {
			seq++
			if t.numbered[seq] != nil && !yield(seq) {
				return
			}
		}
		if seq >= end {
			return
		}
		for _, number := range slices.Sorted(maps.Keys(t.numbered)) {
			if seq < number && number <= end && !yield(number) {
				return
			}
		}
	}
}

// StatesAfter yields the states numbered above seq, in sequence.
func StatesAfter[R any](t *Table[R], seq uint64) iter.Seq[*State[R]] {
	return func(yield func(*State[R]) bool) {
		var states []*State[R]
		for number := range numbersBetween(t, seq, t.highest) {
			states = states[:0]
			for r := t.numbered[number]; r != nil; r = r.next {
				states = append(states, &r.State)
			}
			slices.SortFunc(states, func(a, b *State[R]) int {
				return cmp.Or(cmp.Compare(a.Robot, b.Robot), cmp.Compare(a.ID, b.ID))
			})
			for _, s := range states {
				if !yield(s) {
					return
				}
			}
		}
	}
}

// ReplaceStates substitutes part of a snapshot for the states numbered after+1 to last.
func ReplaceStates[R any](t *Table[R], after, last uint64, part []State[R]) {
	for number := range numbersBetween(t, after, last) {
		for r := t.numbered[number]; r != nil; r = t.numbered[number] {
			DeleteState(t, r.Robot, r.ID)
		}
	}
	for _, s := range part {
		PutState(t, s)
	}
}

func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

func keys[V any](m map[string]V) []string {
	if len(m) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(m))
}
