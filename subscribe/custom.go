package subscribe

import "slices"

// CustomFields returns the fields of custom that the condition and the selected
// expressions name, sorted.
func (s *Subscription) CustomFields() []string {
	all := s.program.CustomFields()
	for _, sel := range s.selected {
		all = append(all, sel.program.CustomFields()...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
