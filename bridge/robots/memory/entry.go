package memory

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"sync/atomic"

	"callboard/bridge/overlay/api"
)

// Store keeps the values of records. It must be safe for concurrent use.
type Store interface {
	// Values returns the values that an earlier owner has left.
	Values() api.Values
	// Write stores changes, all or none. After an error, it may still have done so.
	Write(ctx context.Context, changes api.Values) error
}

// uncertain stands for a value that a failed or unfinished write may have changed. It is no JSON.
const uncertain = "?"

// Entry is a record, and what a store has of it. The zero value is empty. It is safe for concurrent use.
type Entry struct {
	mu      sync.Mutex
	record  Record
	stored  api.Values  // what the store has
	isDirty atomic.Bool // written with mu

	encoded map[string]encodedValue // by part; see Encode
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
func (e *Entry) beginWrite() api.Values {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.isDirty.Load() {
		return nil
	}
	e.isDirty.Store(false)
	changes := e.stored.ChangesTo(e.record.Values())
	if e.stored == nil {
		e.stored = api.Values{}
	}
	for key := range changes {
		e.stored[key] = uncertain
	}
	return changes
}

func (e *Entry) endWrite(changes api.Values, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err != nil {
		e.isDirty.Store(true)
		return
	}
	for key, value := range changes {
		e.stored[key] = value
		if value == "" {
			delete(e.stored, key)
		}
	}
}

type entryChanges struct {
	entry   *Entry
	changes api.Values
}

// Write brings a store up to date for some entries, in one write. Calls for an entry must not overlap.
func Write(ctx context.Context, store Store, entries []*Entry) error {
	all := api.Values{}
	var pending []entryChanges
	for _, e := range entries {
		if changes := e.beginWrite(); len(changes) > 0 {
			pending = append(pending, entryChanges{e, changes})
		}
	}
	for _, p := range pending {
		for key, value := range p.changes {
			all[key] = cmp.Or(value, all[key]) // a robot may be removed and added again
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
