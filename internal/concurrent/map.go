package concurrent

import (
	"sync"
	"sync/atomic"
)

// Map is a sync.Map whose type does not reach that map's generic implementation.
// The zero value is empty. It must not be copied after first use.
type Map struct {
	entries atomic.Value // *sync.Map, allocated at first use
}

// entriesOf is not a method, because a type also reaches the signatures of its methods.
func entriesOf(m *Map) *sync.Map {
	if m.entries.Load() == nil {
		m.entries.CompareAndSwap(nil, new(sync.Map))
	}
	return m.entries.Load().(*sync.Map)
}

// Load returns a key's value, and whether there is one.
func (m *Map) Load(key any) (any, bool) { return entriesOf(m).Load(key) }

// Store sets a key's value.
func (m *Map) Store(key, value any) { entriesOf(m).Store(key, value) }

// LoadOrStore returns a key's value and true. If there is none, it stores and returns value, and false.
func (m *Map) LoadOrStore(key, value any) (any, bool) { return entriesOf(m).LoadOrStore(key, value) }

// LoadAndDelete deletes a key. It returns its value, and whether there was one.
func (m *Map) LoadAndDelete(key any) (any, bool) { return entriesOf(m).LoadAndDelete(key) }

// Delete deletes a key.
func (m *Map) Delete(key any) { entriesOf(m).Delete(key) }

// Range calls yield for each entry until it returns false. The map may be changed meanwhile.
func (m *Map) Range(yield func(key, value any) bool) { entriesOf(m).Range(yield) }
