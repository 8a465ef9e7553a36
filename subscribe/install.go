package subscribe

import (
	"cmp"
	"maps"
	"slices"

	"callboard/internal/sorting"
)

// Install makes set the whole set of key, as one change: each reading is
// tested by the old set or by the new one. Subscriptions that were in the set
// before keep their policy state, others begin anew, alike or not: a client may
// have ended one and begun another meanwhile. It returns the version in which the change is visible.
func (m *Matcher) Install(key Key, set []*Subscription) (version uint64) {
	return m.Prepare([]Set{{key, set}}).Publish()
}

// Remove takes the set of key away and returns the version in which it is gone.
func (m *Matcher) Remove(key Key) (version uint64) { return m.Install(key, nil) }

// Set is the whole set of a key.
type Set struct {
	Key           Key
	Subscriptions []*Subscription
}

// Change is a change of the matcher that has been prepared: no reading meets it
// until it is published. Changes are published in the order of their preparing.
type Change struct {
	matcher  *Matcher
	snapshot *snapshot
}

// Prepare makes ready the sets of several keys, each as Install, all as one
// change: a large one costs far less than its parts one after another. Of one
// key the last set counts.
func (m *Matcher) Prepare(sets []Set) *Change {
	last := make(map[Key]int, len(sets))
	for i, s := range sets {
		last[s.Key] = i
	}
	var d difference
	for i, s := range sets {
		if last[s.Key] == i {
			m.keep(s.Key, m.differ(&d, s.Key, m.keys[s.Key], s.Subscriptions))
		}
	}
	return m.prepare(d)
}

// Edit is a change to part of a key's set.
type Edit struct {
	// Subscriptions has the new subscription of each id that changes; nil ends it.
	Subscriptions map[string]*Subscription
	// Whole ends all other subscriptions of the key.
	Whole bool
}

// PrepareEdits is Prepare for a caller that knows what has changed. It does not
// compare the rest of each set.
func (m *Matcher) PrepareEdits(edits map[Key]Edit) *Change {
	var d difference
	for _, key := range sorting.Keys(edits) {
		edit, list := edits[key], m.keys[key]
		if edit.Whole {
			m.keep(key, m.differ(&d, key, list, present(slices.Collect(maps.Values(edit.Subscriptions))...)))
			continue
		}
		for _, id := range sorting.Keys(edit.Subscriptions) {
			from, found := slices.BinarySearchFunc(list, id, func(e *entry, id string) int { return cmp.Compare(e.sub.Spec.ID, id) })
			to := from
			if found {
				to++
			}
			list = slices.Replace(list, from, to, m.differ(&d, key, list[from:to], present(edit.Subscriptions[id]))...)
		}
		m.keep(key, list)
	}
	return m.prepare(d)
}

// present returns the subscriptions that are not nil.
func present(subs ...*Subscription) []*Subscription {
	return slices.DeleteFunc(subs, func(s *Subscription) bool { return s == nil })
}

// difference is the entries that come and go in one change.
type difference struct{ put, gone []*entry }

func (m *Matcher) prepare(d difference) *Change {
	if len(d.put)+len(d.gone) > 0 {
		m.newest = m.change(d.put, d.gone)
	}
	return &Change{m, m.newest}
}

// keep makes list the entries of a key.
func (m *Matcher) keep(key Key, list []*entry) {
	if len(list) == 0 {
		delete(m.keys, key)
	} else {
		m.keys[key] = list
	}
}

// Publish makes the change visible, whatever its size at once, and returns the
// version in which it is. It may be called in another goroutine than Prepare.
func (c *Change) Publish() (version uint64) {
	c.matcher.snapshot.Store(c.snapshot)
	return c.snapshot.version
}

// differ returns the entries of a set that replaces old, and adds those that come and go to d.
func (m *Matcher) differ(d *difference, key Key, old []*entry, set []*Subscription) (next []*entry) {
	sorted := sorting.SortedStableFunc(slices.Values(set), func(a, b *Subscription) int { return cmp.Compare(a.Spec.ID, b.Spec.ID) })
	for i, sub := range sorted {
		if i+1 < len(sorted) && sorted[i+1].Spec.ID == sub.Spec.ID {
			continue // of one id the last counts
		}
		for len(old) > 0 && old[0].sub.Spec.ID < sub.Spec.ID {
			d.gone, old = append(d.gone, old[0]), old[1:]
		}
		if len(old) > 0 && old[0].sub == sub {
			next, old = append(next, old[0]), old[1:]
			continue
		}
		m.origins++
		e := &entry{key: key, sub: sub, origin: m.origins}
		if len(old) > 0 && old[0].sub.Spec.ID == sub.Spec.ID {
			e.origin = old[0].origin
			e.isUpdate = true
		}
		next, d.put = append(next, e), append(d.put, e)
	}
	d.gone = append(d.gone, old...)
	return next
}
