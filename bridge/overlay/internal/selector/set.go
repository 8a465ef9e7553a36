package selector

import "callboard/internal/smallmap"

const (
	indexFrom = 8  // selectors from which a set keeps an index
	maxNames  = 16 // names up to which a selector is indexed, which bounds the memory
)

// Set counts the selectors of one client's subscriptions. The zero value is empty.
type Set struct {
	uses  smallmap.Map[*Selector, int]
	index *index // nil while the set is small
}

// index finds a robot without asking the selectors that name others.
type index struct {
	named  smallmap.Map[string, int]
	others smallmap.Map[*Selector, int]
}

// Uses returns how many subscriptions have the selector.
func (s *Set) Uses(sel *Selector) int { return smallmap.Get(&s.uses, sel) }

// Add changes the uses of a selector by delta.
func (s *Set) Add(sel *Selector, delta int) {
	addCount(&s.uses, sel, delta)
	if s.index != nil {
		s.index.add(sel, delta)
	} else if smallmap.Len(&s.uses) >= indexFrom {
		s.index = &index{}
		for one, uses := range smallmap.All(&s.uses) { // order does not matter
			s.index.add(one, uses)
		}
	}
}

func (x *index) add(sel *Selector, delta int) {
	if sel.names == nil || len(sel.names) > maxNames {
		addCount(&x.others, sel, delta)
		return
	}
	for _, name := range sel.names {
		if MatchesAny(sel.allowed, name) {
			addCount(&x.named, name, delta)
		}
	}
}

func addCount[K comparable](counts *smallmap.Map[K, int], key K, delta int) {
	if count := smallmap.Get(counts, key) + delta; count > 0 {
		smallmap.Put(counts, key, count)
	} else {
		smallmap.Delete(counts, key)
	}
}

// Selects reports whether any selector matches a robot. matches is Selector.Matches or Pool.Ask.
func (s *Set) Selects(robot string, matches func(*Selector, string) bool) bool {
	candidates := &s.uses
	if s.index != nil {
		if smallmap.Has(&s.index.named, robot) {
			return true
		}
		candidates = &s.index.others
	}
	for sel := range smallmap.Keys(candidates) { // order does not matter
		if matches(sel, robot) {
			return true
		}
	}
	return false
}
