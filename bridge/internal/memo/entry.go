package memo

import (
	"context"
	"reflect"
	"sync"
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
	isDirty bool
}

// Record returns the record. The caller must not change its contents.
func (e *Entry) Record() Record {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.record
}

// Set replaces the record.
func (e *Entry) Set(r Record) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !reflect.DeepEqual(r, e.record) {
		e.record = r
		e.isDirty = true
	}
}

// HasChanged reports whether the store may lack a change.
func (e *Entry) HasChanged() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.isDirty
}

// beginWrite returns the changes that the store lacks, and marks their keys as uncertain.
func (e *Entry) beginWrite() map[string]bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.isDirty {
		return nil
	}
	e.isDirty = false
	changes := map[string]bool{}
	for key := range e.stored {
		changes[key] = false
	}
	for _, key := range e.record.Keys() {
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
		e.isDirty = true
		return
	}
	for key, isAdded := range changes {
		e.stored[key] = true
		if !isAdded {
			delete(e.stored, key)
		}
	}
}

// Write brings a store up to date for some entries, in one write. Calls for an entry must not overlap.
func Write(ctx context.Context, store Store, entries []*Entry) error {
	all := map[string]bool{}
	byEntry := map[*Entry]map[string]bool{}
	for _, e := range entries {
		if changes := e.beginWrite(); len(changes) > 0 {
			byEntry[e] = changes
		}
	}
	for _, changes := range byEntry {
		for key, isAdded := range changes {
			all[key] = all[key] || isAdded // a robot may be removed and added again
		}
	}
	if len(all) == 0 {
		return nil
	}
	err := store.Write(ctx, all)
	for e, changes := range byEntry {
		e.endWrite(changes, err)
	}
	return err
}
