// Package smallmap has a map that takes little memory while it has few keys. A broker has several
// for each of thousands of clients, most of which have one subscription.
//
// It has functions instead of methods, because Go compiles the methods of a generic type again in
// every package that can reach the type.
package smallmap

import "iter"

// most is how many keys are looked for one by one.
const most = 8

// Map is a map. As long as it has a few keys it takes no more memory than they do. The
// zero value is empty.
type Map[K comparable, V any] struct {
	few  []pair[K, V] // in no order
	many map[K]V      // instead, once there were more
}

type pair[K comparable, V any] struct {
	key   K
	value V
}

func find[K comparable, V any](m *Map[K, V], key K) int {
	for i := range m.few {
		if m.few[i].key == key {
			return i
		}
	}
	return -1
}

// Get returns a key's value, the zero value if there is none.
func Get[K comparable, V any](m *Map[K, V], key K) V {
	v, _ := Lookup(m, key)
	return v
}

// Lookup returns a key's value, and whether there is one.
func Lookup[K comparable, V any](m *Map[K, V], key K) (V, bool) {
	if m.many != nil {
		v, ok := m.many[key]
		return v, ok
	}
	if i := find(m, key); i >= 0 {
		return m.few[i].value, true
	}
	var none V
	return none, false
}

// Has reports whether there is a key.
func Has[K comparable, V any](m *Map[K, V], key K) bool {
	_, ok := Lookup(m, key)
	return ok
}

// Put sets a key's value.
func Put[K comparable, V any](m *Map[K, V], key K, value V) {
	if m.many != nil {
		m.many[key] = value
		return
	}
	i := find(m, key)
	switch {
	case i >= 0:
		m.few[i].value = value
	case len(m.few) < most:
		if m.few == nil {
			m.few = make([]pair[K, V], 0, 1)
		}
		m.few = append(m.few, pair[K, V]{key, value})
	default:
		m.many = make(map[K]V, 2*most)
		for _, p := range m.few {
			m.many[p.key] = p.value
		}
		m.many[key] = value
		m.few = nil
	}
}

// Delete removes a key, if it is there.
func Delete[K comparable, V any](m *Map[K, V], key K) {
	if m.many != nil {
		delete(m.many, key)
		return
	}
	if i := find(m, key); i >= 0 {
		last := len(m.few) - 1
		m.few[i] = m.few[last]
		m.few[last] = pair[K, V]{}
		m.few = m.few[:last]
	}
}

// Len returns how many keys there are.
func Len[K comparable, V any](m *Map[K, V]) int { return len(m.few) + len(m.many) }

// All yields keys and values in no order. The key that is yielded may be deleted; nothing
// else may change meanwhile.
func All[K comparable, V any](m *Map[K, V]) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if m.many != nil {
			for k, v := range m.many {
				if !yield(k, v) {
					return
				}
			}
			return
		}
		for i := len(m.few) - 1; i >= 0; i-- { // from the end: what is deleted gets the place of one that was yielded
			if !yield(m.few[i].key, m.few[i].value) {
				return
			}
		}
	}
}

// Keys yields the keys, as All does.
func Keys[K comparable, V any](m *Map[K, V]) iter.Seq[K] {
	return func(yield func(K) bool) {
		for k := range All(m) {
			if !yield(k) {
				return
			}
		}
	}
}
