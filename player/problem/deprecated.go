package problem

// Warnings returns the problems that are warnings, or nil.
//
// Deprecated: Use Lines(true).
func (l List) Warnings() (warnings List) {
	for _, p := range l {
		if p.Warning {
			warnings = append(warnings, p)
		}
	}
	return warnings
}
