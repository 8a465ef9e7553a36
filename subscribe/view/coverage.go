package view

import (
	"math"
	"slices"

	"callboard/internal/sorting"
)

// scanKinds are the kinds that sector terms read.
const scanKinds Kinds = 1<<KindLaser | 1<<KindSonar

// ranging is the reading of one laser or sonar, without regard to the robot's others.
// Sectors are in the robot's axes.
type ranging interface {
	View
	beams() beams
	// reach returns the value that stands for no return, in m.
	reach() float64
	// ownSector is Sector for this device alone.
	ownSector(from, to float64) float64
	// overlaps reports whether the device covers any of a sector.
	overlaps(look sector) bool
	// spans reports whether the field of view contains all of a sector.
	spans(look sector) bool
}

// overlaps reports whether two sectors have a bearing in common.
func (s sector) overlaps(other sector) bool {
	s.edge = other.edge
	return s.has(other.from) || other.has(s.from)
}

// contains reports whether another sector lies within s and its edge.
func (s sector) contains(other sector) bool {
	start := math.Mod(other.from-s.from+s.edge, turn)
	if start < 0 {
		start += turn
	}
	return s.width+s.edge >= turn || start+other.width <= s.width+2*s.edge
}

// interior returns the sector without its edges, which neighbouring scanners share.
func (s sector) interior() sector {
	const margin = 2 * coarseEdge
	if s.width <= 2*margin {
		return s
	}
	return sector{from: s.from + margin, width: s.width - 2*margin}
}

func (l *Laser) reach() float64 { return l.MaxRange }

// field returns the field of view. Its edge allows for a scan that ends one beam short.
func (l *Laser) field() sector {
	last := l.AngleMax
	if l.Count == 1 {
		last = l.AngleMin
	}
	own := sector{from: min(l.AngleMin, last), width: math.Abs(last - l.AngleMin)}
	own.edge = min(math.Abs(l.Resolution), 2*degree) + coarseEdge
	if l.axes.upsideDown {
		own.from = -own.from - own.width
	}
	own.from += l.axes.yaw
	return own
}

func (l *Laser) overlaps(look sector) bool { return l.field().overlaps(look) }

func (l *Laser) spans(look sector) bool { return l.field().contains(look) }

func (s *Sonar) reach() float64 { return s.maxRange }

func (s *Sonar) overlaps(look sector) bool { return slices.ContainsFunc(s.bearings, look.has) }

func (s *Sonar) spans(look sector) bool { return s.field.contains(look) }

// ringField returns the field of view of elements with some bearings in rad: the circle without
// their widest gap, or all of it if no gap exceeds a right angle.
func ringField(bearings []float64) sector {
	if len(bearings) == 0 {
		return sector{}
	}
	sorted := sorting.Sorted(slices.Values(bearings))
	first := sorted[0]
	widestGap := first + turn - sorted[len(sorted)-1]
	for i := 1; i < len(sorted); i++ {
		if gap := sorted[i] - sorted[i-1]; gap > widestGap {
			widestGap = gap
			first = sorted[i]
		}
	}
	if widestGap <= turn/4+2*coarseEdge {
		widestGap = 0
	}
	return sector{from: first, width: turn - widestGap, edge: coarseEdge}
}
