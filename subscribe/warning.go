package subscribe

// Warnings returns the likely mistakes in the condition and the selected
// expressions, one message each. See [condition.Program.Warnings].
func (s *Subscription) Warnings() []string {
	var all []string
	for _, w := range s.program.Warnings() {
		all = append(all, w.Message)
	}
	for _, sel := range s.selected {
		for _, w := range sel.program.Warnings() {
			all = append(all, "select "+sel.name+": "+w.Message)
		}
	}
	return all
}
