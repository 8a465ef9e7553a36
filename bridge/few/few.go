// Package few has a map that takes little memory while it has few keys. It stays for the
// programs that import it; the broker uses smallmap, which compiles faster.
package few

import (
	"iter"

	"callboard/bridge/internal/support/smallmap"
)

// Map is a map. As long as it has a few keys it takes no more memory than they do. The
// zero value is empty.
type Map[K comparable, V any] struct {
	entries smallmap.Map[K, V]
}

// Get returns a key's value, the zero value if there is none.
func (m *Map[K, V]) Get(key K) V { return smallmap.Get(&m.entries, key) }

// Lookup returns a key's value, and whether there is one.
func (m *Map[K, V]) Lookup(key K) (V, bool) { return smallmap.Lookup(&m.entries, key) }

// Has reports whether there is a key.
func (m *Map[K, V]) Has(key K) bool { return smallmap.Has(&m.entries, key) }

// Put sets a key's value.
func (m *Map[K, V]) Put(key K, value V) { smallmap.Put(&m.entries, key, value) }

// Delete removes a key, if it is there.
func (m *Map[K, V]) Delete(key K) { smallmap.Delete(&m.entries, key) }

// Len returns how many keys there are.
func (m *Map[K, V]) Len() int { return smallmap.Len(&m.entries) }

// All yields keys and values in no order. The key that is yielded may be deleted; nothing
// else may change meanwhile.
func (m *Map[K, V]) All() iter.Seq2[K, V] { return smallmap.All(&m.entries) }

// Keys yields the keys, as All does.
func (m *Map[K, V]) Keys() iter.Seq[K] { return smallmap.Keys(&m.entries) }
