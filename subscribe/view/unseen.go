package view

import (
	"math"
	"slices"
)

// HasBeams reports whether the readings of a kind are scans.
func (k Kind) HasBeams() bool { return rangeKinds.Has(k.Set()) }

// IsUnseen reports whether a state has too few valid beams in the sector of a need, or no scanner
// looks there. A scanner without a reading or a mount is another fault, which it does not report.
func (n *Need) IsUnseen(s *State) bool {
	if n.Kind == KindLaser && s.Laser.meetsAtOnce(n) {
		return false
	}
	b := beamsOf(s, n.Kind)
	if b.Unmounted {
		b.Unmounted = false
		return b.meet(n) == Invalid
	}
	finding := b.meet(n)
	g := groupOf(s, n.Kind)
	if g == nil {
		return finding != Valid
	}
	finding = g.check(n, finding)
	return finding == Invalid || finding == Elsewhere && !g.mayCover(n)
}

// mayCover reports whether a member meets a need, or might if it had a reading.
func (g *group) mayCover(n *Need) bool {
	return slices.ContainsFunc(g.members(), func(s scanner) bool {
		if s.reading == nil {
			return s.isMissed(n.look)
		}
		b := s.reading.beams()
		return b.meet(n) == Valid
	})
}

// Assumption says what to take for the ranges of a reading.
type Assumption uint8

// The assumptions.
const (
	AsMeasured   Assumption = iota
	NoReturns               // nothing is in range
	BlockedBeams            // the invalid beams have hit something at a distance of 0
	AllBlocked              // so have the valid ones
)

// Assumed holds copies of a state's laser, sonar and IR readings. The zero value is ready.
type Assumed struct {
	laser      Laser
	sonar      Sonar
	ir         IR
	laserGroup group
	sonarGroup group
}

// Replace gives a state a copy of its reading of a kind, with the assumed ranges. The copy is valid
// until the next call for that kind.
func (c *Assumed) Replace(s *State, k Kind, a Assumption) {
	switch k {
	case KindLaser:
		ranges := a.appendRanges(c.laser.Ranges[:0], s.Laser.Ranges, s.Laser.MaxRange, s.Laser.unseen)
		c.laser = *s.Laser
		c.laser.Ranges = ranges
		c.laser.group = s.Laser.group.copyTo(&c.laserGroup, a)
		c.laser.derive()
		s.Laser = &c.laser
	case KindSonar:
		ranges := a.appendRanges(c.sonar.Ranges[:0], s.Sonar.Ranges, s.Sonar.maxRange, s.Sonar.unseen)
		c.sonar = *s.Sonar
		c.sonar.Ranges = ranges
		c.sonar.group = s.Sonar.group.copyTo(&c.sonarGroup, a)
		c.sonar.derive()
		s.Sonar = &c.sonar
	case KindIR:
		ranges := a.appendRanges(c.ir.Ranges[:0], s.IR.Ranges, math.Inf(1), s.IR.unseen)
		c.ir = *s.IR
		c.ir.Ranges = ranges
		c.ir.Nearest, c.ir.Min, c.ir.Max = extremes(ranges, math.Inf(1))
		s.IR = &c.ir
	}
}

// appendRanges appends the assumed ranges of a sensor that reaches up to some m.
func (a Assumption) appendRanges(dst, measured []float64, reach float64, invalid beamSet) []float64 {
	for i, distance := range measured {
		switch {
		case a == NoReturns:
			distance = reach
		case a == AllBlocked, a == BlockedBeams && invalid.has(i):
			distance = 0
		}
		dst = append(dst, distance)
	}
	return dst
}

// copyTo returns dst as a copy of the group that makes an assumption, or nil for a nil group.
func (g *group) copyTo(dst *group, a Assumption) *group {
	if g == nil {
		return nil
	}
	g.members() // the copy shares them
	*dst = *g
	dst.assumed = a
	return dst
}

// isBlinded reports whether the scanner's reading has too few valid beams in a sector.
func (s *scanner) isBlinded(look sector) bool {
	b := s.reading.beams()
	return b.check(look) == Invalid
}
