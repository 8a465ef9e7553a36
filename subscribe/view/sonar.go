package view

import (
	"math"

	"callboard/player"
)

// Sonar is a ring's ranges: of a sonar, or of a ranger with several elements.
// Ranges that are invalid or at or above the maximum are MaxRange; a sonar
// has no maximum.
type Sonar struct {
	Ranges  []float64 `expr:"ranges" unit:"m" doc:"the ranges, one for each element"`
	Count   int       `expr:"count" doc:"number of ranges"`
	Min     float64   `expr:"min" unit:"m" doc:"the nearest range"`
	Max     float64   `expr:"max" unit:"m" doc:"the farthest range"`
	Nearest int       `expr:"nearest" doc:"the index of the nearest element, from 0; -1 if there is none"`
	Bearing float64   `expr:"bearing" unit:"rad" doc:"the bearing of the nearest element"`
	Stamp

	minRange   float64       // m; see player.Device.RingLimits
	maxRange   float64       // m; +Inf if there is none
	elements   []player.Pose // shared, of the device's geometry
	bearings   []float64     // rad, of elements; shared
	unseen     beamSet       // the invalid ranges, unless those are free
	free       bool          // see player.Annotation.InvalidFree
	unmounted  bool          // its direction on the robot is unknown
	unreported bool          // the ranges are placeholders
	field      sector        // of view; see ringField
	group      *group        // nil unless Scanners has combined it with others
}

// readSonar takes a sonar's ranges.
func (s *Sonar) readSonar(ranges []float32, elements []player.Pose) {
	s.elements, s.maxRange, s.Ranges = elements, math.Inf(1), s.Ranges[:0]
	for _, r := range ranges {
		s.Ranges = append(s.Ranges, s.clean(float64(r)))
	}
	s.derive()
}

// readRanger takes the ranges of a ranger with several elements.
func (s *Sonar) readRanger(ranges []float64, elements []player.Pose, c *player.RangerConfig) {
	s.elements, s.maxRange, s.Ranges = elements, maximum(c.MaxRange), s.Ranges[:0]
	for _, r := range ranges {
		s.Ranges = append(s.Ranges, s.clean(r))
	}
	s.derive()
}

// clean returns the distance that the next measured range stands for, and notes if it is invalid.
func (s *Sonar) clean(r float64) float64 {
	distance, valid := player.RangeLimits{Min: s.minRange, Max: s.maxRange}.Clean(r)
	if (!valid || s.unreported) && !s.free {
		s.unseen.add(len(s.Ranges))
	}
	return distance
}

func (s *Sonar) derive() {
	s.Count = len(s.Ranges)
	s.Nearest, s.Min, s.Max = extremes(s.Ranges, s.maxRange)
	s.Bearing = 0
	if s.Nearest >= 0 {
		s.Bearing = s.bearing(s.Nearest)
	}
}

// bearing returns the bearing of element i in rad, NaN if the geometry does not
// know it.
func (s *Sonar) bearing(i int) float64 {
	if i >= len(s.elements) {
		return math.NaN()
	}
	return s.elements[i].Yaw
}

// Sector returns the nearest range between two bearings in degrees,
// counter-clockwise, both included; the maximum if there is none.
func (s *Sonar) Sector(from, to float64) float64 {
	if s.group != nil {
		return s.group.sector(from, to)
	}
	return s.ownSector(from, to)
}

func (s *Sonar) ownSector(from, to float64) float64 {
	near := s.maxRange
	sec, ok := newSector(from, to)
	if !ok {
		return near
	}
	for i, r := range s.Ranges {
		if r < near && sec.has(s.bearing(i)) {
			near = r
		}
	}
	return near
}

// extremes returns the number of the nearest range, the nearest and the
// farthest; -1 and none twice if there are no ranges.
func extremes(ranges []float64, none float64) (nearest int, min, max float64) {
	if len(ranges) == 0 {
		return -1, none, none
	}
	min, max = ranges[0], ranges[0]
	for i, r := range ranges {
		if r < min {
			nearest, min = i, r
		}
		if r > max {
			max = r
		}
	}
	return nearest, min, max
}
