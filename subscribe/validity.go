package subscribe

import (
	"maps"
	"math"

	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// validityInterval is the time in s between two samples of a device's validity. Two of three
// samples decide, so one bad or good reading causes no message, and a change takes two intervals.
const validityInterval = 0.65

// ValiditySamples describe three recent readings of a device, oldest first.
type ValiditySamples [3]view.Validity

// finding returns what most of the samples say about a need.
func (v *ValiditySamples) finding(n *view.Need) view.Finding {
	if oldest := v[0].Check(n); oldest == v[1].Check(n) {
		return oldest
	}
	return v[2].Check(n)
}

// reviewMeaning samples the validity of the latest readings for Supply, at a time in s.
func (s *Session) reviewMeaning(now float64) {
	p := &s.supplied
	due := !(math.Abs(now-p.sampledAt) < validityInterval)
	if s.config.Sight == nil || !due && p.sampledChanges == s.robot.Changes() {
		return
	}
	p.sampledChanges = s.robot.Changes()
	if due {
		p.sampledAt = now
	}
	next := map[string]*ValiditySamples{}
	for name, v := range s.robot.Validities {
		old := p.validity[name]
		switch {
		case old == nil:
			next[name] = &ValiditySamples{v, v, v}
		case !due || v.Equal(&old[0]) && v.Equal(&old[1]) && v.Equal(&old[2]):
			next[name] = old
		default:
			next[name] = &ValiditySamples{old[1], old[2], v}
		}
	}
	if !maps.Equal(next, p.validity) {
		p.validity = maps.Clone(next)
		s.supplyChanged()
		s.publishSight()
	}
}

// validityLack returns the first field or sector that is invalid on a needed device.
func (s *Subscription) validityLack(from *Supply) condition.Lack {
	needs := s.program.Needs()
	for i := range needs {
		need := &needs[i]
		for _, d := range from.Devices {
			if d.Kind != need.Kind.String() || !d.Directions.Cover(&need.Need) {
				continue
			}
			samples := from.Validity[d.Name]
			if samples != nil && samples.finding(&need.Need) == view.Invalid && s.NeedsDevice(from.Sight, d) {
				return need.Unmet(d.Name)
			}
		}
	}
	return condition.Lack{}
}
