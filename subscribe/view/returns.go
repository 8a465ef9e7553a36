package view

import "math"

// AppendReturns appends the ranges of a state's laser, sonar or IR array, in m. An invalid range
// becomes NaN. One without a return that is nearer than reach becomes +Inf.
func (s *State) AppendReturns(dst []float64, k Kind, reach float64) []float64 {
	var ranges []float64
	var invalid beamSet
	switch k {
	case KindLaser:
		ranges = s.Laser.Ranges
		invalid = s.Laser.unseen
		reach = min(reach, maximum(s.Laser.MaxRange))
	case KindSonar:
		ranges = s.Sonar.Ranges
		invalid = s.Sonar.unseen
		reach = min(reach, maximum(s.Sonar.maxRange))
	case KindIR:
		ranges = s.IR.Ranges
		invalid = s.IR.unseen
	}
	for i, distance := range ranges {
		if invalid.has(i) {
			distance = math.NaN()
		} else if distance >= reach {
			distance = math.Inf(1)
		}
		dst = append(dst, distance)
	}
	return dst
}
