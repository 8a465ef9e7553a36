package memory

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
)

// Store keeps the keys of records. It must be safe for concurrent use.
type Store interface {
	// Keys returns the keys that an earlier owner has left, and perhaps keys of other kinds.
	Keys() []string
	// Write adds the keys that are true and removes the others, all or none. After an error, it
	// may still have done so.
	Write(ctx context.Context, changes map[string]bool) error
}

// Entry is a record, and what a store has of it. The zero value is empty. It is safe for concurrent use.
type Entry struct {
	mu      sync.Mutex
	record  Record
	stored  map[string]bool // these keys may be in the store, and certainly are if true
	isDirty atomic.Bool     // written with mu

	encoded map[string]encodedValue // by part; see Encode
	keys    keyCache
}

// Record returns the record. The caller must not change its contents.
func (e *Entry) Record() Record {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.record
}

// Set replaces the record. The caller must not change its contents afterwards.
func (e *Entry) Set(r Record) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !r.hasSameHeader(e.record) || !maps.Equal(r.Parts, e.record.Parts) {
		e.record = r
		e.isDirty.Store(true)
	}
}

// HasChanged reports whether the store may lack a change.
func (e *Entry) HasChanged() bool { return e.isDirty.Load() }

// beginWrite returns the changes that the store lacks, and marks their keys as uncertain.
func (e *Entry) beginWrite() map[string]bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.isDirty.Load() {
		return nil
	}
	e.isDirty.Store(false)
	changes := map[string]bool{}
	for key := range e.stored {
		changes[key] = false
	}
	for _, key := range e.keys.keysOf(e.record) {
		changes[key] = true
		if e.stored[key] {
			delete(changes, key)
		}
	}
	if e.stored == nil {
		e.stored = map[string]bool{}
	}
	for key := range changes {
		e.stored[key] = false
	}
	return changes
}

func (e *Entry) endWrite(changes map[string]bool, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err != nil {
		e.isDirty.Store(true)
		return
	}
	for key, isAdded := range changes {
		e.stored[key] = true
		if !isAdded {
			delete(e.stored, key)
		}
	}
}

type entryChanges struct {
	entry   *Entry
	changes map[string]bool
}

// Write brings a store up to date for some entries, in one write. Calls for an entry must not overlap.
func Write(ctx context.Context, store Store, entries []*Entry) error {
	all := map[string]bool{}
	var pending []entryChanges
	for _, e := range entries {
		if changes := e.beginWrite(); len(changes) > 0 {
			pending = append(pending, entryChanges{e, changes})
		}
	}
	for _, p := range pending {
		for key, isAdded := range p.changes {
			all[key] = all[key] || isAdded // a robot may be removed and added again
		}
	}
	if len(all) == 0 {
		return nil
	}
	err := store.Write(ctx, all)
	for _, p := range pending {
		p.entry.endWrite(p.changes, err)
	}
	return err
}
