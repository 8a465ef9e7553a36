package subscribe

import (
	"slices"

	"callboard/internal/sorting"
)

// CustomFields returns the fields of custom that the condition and the selected
// expressions name, sorted.
func (s *Subscription) CustomFields() []string {
	all := s.program.CustomFields()
	for _, sel := range s.selected {
		all = append(all, sel.program.CustomFields()...)
	}
	sorting.Sort(all)
	return slices.Compact(all)
}
