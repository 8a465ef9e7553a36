package limiting

import (
	"slices"

	"callboard/bridge/robots"
	"callboard/subscribe/query"
)

// SetGauges sets the measurements of the robot, which Holds needs.
func (r *Robot) SetGauges(gauges robots.Gauges) { r.gauges = gauges }

// Holds returns the limits that apply, if they have changed since the last call.
func (r *Robot) Holds() (holds []robots.Hold, changed bool) {
	for i := range r.tracks {
		t := &r.tracks[i]
		gauges := r.gauges
		if t.preview != nil {
			gauges = t.preview.gauges
		}
		if t.restraint.Update(i, &r.rules[i], t.state, gauges) {
			changed = true
		}
		t.exceeded = t.exceeded || t.restraint.Exceeded()
	}
	if !changed {
		return nil, false
	}
	for i := range r.tracks {
		if hold, applies := r.tracks[i].restraint.Hold(); applies {
			holds = append(holds, hold)
		}
	}
	return holds, true
}

// TakeLatches returns the rules that have latched since the last call.
func (r *Robot) TakeLatches() []string {
	rules := r.newLatches
	r.newLatches = nil
	return rules
}

// HasLatched reports whether any rule has latched.
func (r *Robot) HasLatched() bool {
	return slices.ContainsFunc(r.tracks, func(t track) bool { return len(t.latches) > 0 })
}

// Latching returns the latching rules whose condition is true.
func (r *Robot) Latching() (names []string) {
	for i := range r.rules {
		if r.rules[i].Latch && r.tracks[i].state.Proven() {
			names = append(names, r.rules[i].Name)
		}
	}
	return names
}

// preview stands in for a rule's first readings.
type preview struct {
	gauges robots.Gauges
	actual query.RuleState // blind
}

// Preview starts each rule in the first state that it had, with all inputs, on the robot's twin
// in a copy of the world. That lasts until the rule has its own inputs, or EndPreview.
func (r *Robot) Preview(twin *Robot) {
	for i := range r.tracks {
		if first := twin.tracks[i].firstSighted; first != nil {
			actual := r.tracks[i].state
			r.Change(i, *first, 0)
			r.tracks[i].preview = &preview{gauges: twin.gauges, actual: actual}
		}
	}
}

// EndPreview makes the rules that still lack an input blind from a time in s.
func (r *Robot) EndPreview(at float64) {
	for i := range r.tracks {
		if p := r.tracks[i].preview; p != nil {
			r.tracks[i].preview = nil
			r.Change(i, p.actual, at)
		}
	}
}
