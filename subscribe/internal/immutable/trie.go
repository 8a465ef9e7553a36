// Package immutable has the collections of the index. A change makes a new version, so readers need no lock.
package immutable

import (
	"math/bits"
	"slices"
)

// Trie is an immutable map from numbers to values: a change makes another
// trie that shares all but one path with it. It is iterated in the order of
// the numbers. The zero value is empty.
//
// A change that consists of many has a number, edit: what it made itself it
// changes in place, since nobody else has seen it. 0 is none.
type Trie[V any] struct {
	root  *branch[V]
	depth uint // levels below the root
	size  int
}

const (
	trieBits = 5
	trieMask = 1<<trieBits - 1
)

// branch has for each bit of has one child (above the lowest level) or value.
type branch[V any] struct {
	edit     uint64 // that made it
	has      uint32
	children []*branch[V]
	values   []V
}

// slotOf returns the bit of a key at a level and the place in a branch.
func slotOf[V any](b *branch[V], key uint64, level uint) (bit uint32, place int) {
	bit = 1 << (key >> (level * trieBits) & trieMask)
	return bit, bits.OnesCount32(b.has & (bit - 1))
}

// holds reports whether a key is within what depth can address.
func holds[V any](t Trie[V], key uint64) bool {
	s := (t.depth + 1) * trieBits
	return s >= 64 || key>>s == 0
}

// Len returns the number of keys.
func Len[V any](t Trie[V]) int { return t.size }

// Get returns the value of a key.
func Get[V any](t Trie[V], key uint64) (v V, ok bool) {
	if t.root == nil || !holds(t, key) {
		return v, false
	}
	b := t.root
	for level := t.depth; ; level-- {
		bit, i := slotOf(b, key, level)
		if b.has&bit == 0 {
			return v, false
		}
		if level == 0 {
			return b.values[i], true
		}
		b = b.children[i]
	}
}

// With returns the trie with a value for a key.
func With[V any](t Trie[V], edit, key uint64, v V) Trie[V] {
	if t.root == nil {
		t.root, t.depth = &branch[V]{edit: edit}, 0
	}
	for !holds(t, key) {
		if t.size == 0 {
			t.root = &branch[V]{edit: edit}
		} else {
			t.root = &branch[V]{edit: edit, has: 1, children: []*branch[V]{t.root}}
		}
		t.depth++
	}
	added := false
	t.root = branchWith(t.root, edit, key, t.depth, v, &added)
	if added {
		t.size++
	}
	return t
}

func branchWith[V any](b *branch[V], edit, key uint64, level uint, v V, added *bool) *branch[V] {
	bit, i := slotOf(b, key, level)
	known := b.has&bit != 0
	if level == 0 {
		*added = !known
		return changedBranch(b, edit, bit, nil, placed(isOwn(b, edit), b.values, i, v, known))
	}
	child := &branch[V]{edit: edit}
	if known {
		child = b.children[i]
	}
	next := branchWith(child, edit, key, level-1, v, added)
	if known && next == child {
		return b
	}
	return changedBranch(b, edit, bit, placed(isOwn(b, edit), b.children, i, next, known), nil)
}

// isOwn reports that an edit made the branch, and may change it.
func isOwn[V any](b *branch[V], edit uint64) bool { return edit != 0 && b.edit == edit }

// changedBranch returns the branch with another child or value at a bit.
func changedBranch[V any](b *branch[V], edit uint64, bit uint32, children []*branch[V], values []V) *branch[V] {
	if !isOwn(b, edit) {
		return &branch[V]{edit: edit, has: b.has | bit, children: children, values: values}
	}
	b.has, b.children, b.values = b.has|bit, children, values
	return b
}

// placed returns a list with an element put or replaced at i: the same list if
// it is the caller's own, else a copy.
func placed[E any](own bool, list []E, i int, e E, replace bool) []E {
	if own && replace {
		list[i] = e
		return list
	}
	if own && len(list) < cap(list) {
		return slices.Insert(list, i, e)
	}
	rest, spare := i, 0
	if replace {
		rest++
	}
	if own { // more will come
		spare = 1 + len(list)/8
	}
	out := make([]E, 0, i+1+len(list)-rest+spare)
	out = append(out, list[:i]...)
	out = append(out, e)
	return append(out, list[rest:]...)
}

// Without returns the trie without a key.
func Without[V any](t Trie[V], key uint64) Trie[V] {
	if _, ok := Get(t, key); !ok {
		return t
	}
	t.size--
	if t.root = branchWithout(t.root, key, t.depth); t.root == nil {
		return Trie[V]{}
	}
	return t
}

func branchWithout[V any](b *branch[V], key uint64, level uint) *branch[V] {
	bit, i := slotOf(b, key, level)
	n := &branch[V]{has: b.has}
	if level > 0 {
		if child := branchWithout(b.children[i], key, level-1); child != nil {
			n.children = placed(false, b.children, i, child, true)
			return n
		}
	}
	if n.has &^= bit; n.has == 0 {
		return nil
	}
	if level > 0 {
		n.children = append(append(make([]*branch[V], 0, len(b.children)-1), b.children[:i]...), b.children[i+1:]...)
	} else {
		n.values = append(append(make([]V, 0, len(b.values)-1), b.values[:i]...), b.values[i+1:]...)
	}
	return n
}

// Each calls do for all values with keys from first on, in the order of the
// keys.
func Each[V any](t Trie[V], first uint64, do func(key uint64, v V)) {
	if t.root != nil && holds(t, first) {
		eachInBranch(t.root, first, 0, t.depth, do)
	}
}

func eachInBranch[V any](b *branch[V], first, prefix uint64, level uint, do func(uint64, V)) {
	i := 0
	for rest := b.has; rest != 0; rest &= rest - 1 {
		key := prefix | uint64(bits.TrailingZeros32(rest))<<(level*trieBits)
		switch {
		case level == 0 && key >= first:
			do(key, b.values[i])
		case level > 0 && key|(1<<(level*trieBits)-1) >= first:
			eachInBranch(b.children[i], first, key, level-1, do)
		}
		i++
	}
}

// All passes the values to yield until that returns false, and reports whether it never has.
func All[V any](t Trie[V], yield func(V) bool) bool {
	return t.root == nil || allInBranch(t.root, yield)
}

func allInBranch[V any](b *branch[V], yield func(V) bool) bool {
	for _, v := range b.values {
		if !yield(v) {
			return false
		}
	}
	for _, child := range b.children {
		if !allInBranch(child, yield) {
			return false
		}
	}
	return true
}
