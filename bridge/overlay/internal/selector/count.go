package selector

import (
	"iter"

	"callboard/internal/smallmap"
)

// Fleet is the robots that selectors are counted against.
type Fleet struct {
	Names iter.Seq[string]
	Size  int // at least the number of names
}

// Count returns how many robots of a fleet match. Names in a plain list count without a look at the
// fleet. Other results are cached until the fleet's size changes.
func (s *Selector) Count(fleet Fleet) int {
	if s.names != nil {
		return min(len(s.names), fleet.Size)
	}
	if s.countedSize == fleet.Size {
		return s.count
	}
	s.countedSize = fleet.Size
	s.count = 0
	for name := range fleet.Names {
		if s.Matches(name) {
			s.count++
		}
	}
	return s.count
}

// Count returns the number of pairs of a subscription and a robot that it selects.
func (s *Set) Count(fleet Fleet) (pairs int) {
	for sel, uses := range smallmap.All(&s.uses) { // order does not matter
		pairs += uses * sel.Count(fleet)
	}
	return pairs
}
