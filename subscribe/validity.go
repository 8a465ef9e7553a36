package subscribe

import (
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

// after returns the samples with a reading's, or v itself if they stay the same. v may be nil.
func (v *ValiditySamples) after(latest view.Validity, due bool) *ValiditySamples {
	switch {
	case v == nil:
		return &ValiditySamples{latest, latest, latest}
	case !due || latest.Equal(&v[0]) && latest.Equal(&v[1]) && latest.Equal(&v[2]):
		return v
	}
	return &ValiditySamples{v[1], v[2], latest}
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
	if s.keepsValidity(due) {
		return
	}
	next := map[string]*ValiditySamples{}
	for name, v := range s.robot.Validities {
		next[name] = p.validity[name].after(v, due)
	}
	p.validity = next
	s.supplyChanged()
	s.publishSight()
}

// keepsValidity reports whether the latest readings leave all samples as they are.
func (s *Session) keepsValidity(due bool) bool {
	devices := 0
	for name, v := range s.robot.Validities {
		if old := s.supplied.validity[name]; old.after(v, due) != old {
			return false
		}
		devices++
	}
	return devices == len(s.supplied.validity)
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
