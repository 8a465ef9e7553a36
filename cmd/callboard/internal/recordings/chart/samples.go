package chart

import (
	"maps"
	"math"
	"slices"

	"callboard/internal/sorting"
)

// Sample limits per robot. They exceed the resolution of the image.
const (
	maxSpans  = 4096
	maxPoints = 8192
)

// spans holds time intervals in order of arrival.
type spans struct{ all [][2]float64 }

// add appends an interval. Above maxSpans, it merges the intervals that are closest together.
func (s *spans) add(from, to float64) {
	s.all = append(s.all, [2]float64{from, to})
	if len(s.all) <= maxSpans {
		return
	}
	low, high := s.all[0][0], s.all[0][1]
	for _, one := range s.all {
		low, high = min(low, one[0]), max(high, one[1])
	}
	for gap := (high - low) / (4 * maxSpans); len(s.all) > maxSpans/2; gap *= 2 {
		left := s.all[:1]
		for _, one := range s.all[1:] {
			if last := &left[len(left)-1]; math.Abs(one[0]-last[1]) <= gap {
				last[0], last[1] = min(last[0], one[0]), max(last[1], one[1])
			} else {
				left = append(left, one)
			}
		}
		s.all = left
	}
}

// dot is a value at a time, or a position.
type dot struct{ x, y float64 }

// series holds values over time. At maxPoints, it reduces each group of neighbours to its
// minimum and maximum.
type series struct {
	dots      []dot
	group     int // values that two dots stand for; 0 is 1
	n         int // values in the current group
	low, high dot
}

func (s *series) add(time, value float64) {
	now := dot{time, value}
	if s.n == 0 || value < s.low.y {
		s.low = now
	}
	if s.n == 0 || value > s.high.y {
		s.high = now
	}
	if s.n++; s.n < max(s.group, 1) {
		return
	}
	s.n = 0
	s.dots = appendExtremes(s.dots, s.low, s.high)
	if len(s.dots) < maxPoints {
		return
	}
	dots := s.dots
	s.dots = s.dots[:0]
	for ; len(dots) >= 4; dots = dots[4:] {
		low, high := dots[0], dots[0]
		for _, d := range dots[1:4] {
			if d.y < low.y {
				low = d
			}
			if d.y > high.y {
				high = d
			}
		}
		s.dots = appendExtremes(s.dots, low, high)
	}
	s.dots = append(s.dots, dots...)
	s.group = 2 * max(s.group, 1)
}

// flush appends the extremes of an incomplete group, so that the last values are drawn too.
func (s *series) flush() {
	if s.n > 0 {
		s.dots = appendExtremes(s.dots, s.low, s.high)
		s.n = 0
	}
}

// appendExtremes appends two dots in the order of time.
func appendExtremes(dots []dot, a, b dot) []dot {
	switch {
	case a == b:
		return append(dots, a)
	case b.x < a.x:
		a, b = b, a
	}
	return append(dots, a, b)
}

// trail holds a robot's positions and the conditions that were true there. A path longer than
// maxPoints is drawn as the grid cells that it visited.
type trail struct {
	places []pathDot
	starts []int  // the indexes in places that follow a jump
	trial  uint32 // of the latest place
	long   bool   // places has only the beginning
	cells  map[[2]int]uint8
	size   float64 // m, of a cell
}

type pathDot struct {
	dot
	holds uint8 // a bit for each condition
}

const minCell = 0.01 // m

// lift ends the current stroke.
func (p *trail) lift() {
	if !p.isLifted() {
		p.starts = append(p.starts, len(p.places))
	}
}

func (p *trail) isLifted() bool {
	return len(p.places) == 0 || len(p.starts) > 0 && p.starts[len(p.starts)-1] == len(p.places)
}

// followTrial takes the Annotation.Trial of the next place. A return to 0 follows the restart of a broker, and is no jump.
func (p *trail) followTrial(trial uint32) {
	if trial != p.trial && trial != 0 {
		p.lift()
	}
	p.trial = trial
}

// strokes returns the places between the jumps.
func (p *trail) strokes() (all [][]dot) {
	first := 0
	for _, end := range slices.Concat(p.starts, []int{len(p.places)}) {
		var stroke []dot
		for _, place := range p.places[first:end] {
			stroke = append(stroke, place.dot)
		}
		if stroke != nil {
			all = append(all, stroke)
		}
		first = end
	}
	return all
}

func (p *trail) add(x, y float64, holds uint8) {
	if !p.isLifted() && p.places[len(p.places)-1] == (pathDot{dot{x, y}, holds}) {
		return
	}
	if len(p.places) < maxPoints {
		p.places = append(p.places, pathDot{dot{x, y}, holds})
	} else {
		p.long = true
	}
	if p.cells == nil {
		p.cells, p.size = map[[2]int]uint8{}, minCell
	}
	p.cells[[2]int{int(math.Floor(x / p.size)), int(math.Floor(y / p.size))}] |= holds
	for len(p.cells) > maxPoints {
		p.size *= 2
		coarse := make(map[[2]int]uint8, len(p.cells)/2)
		for at, holds := range p.cells {
			coarse[[2]int{at[0] >> 1, at[1] >> 1}] |= holds
		}
		p.cells = coarse
	}
}

// dots returns the centres of the cells, in order.
func (p *trail) dots() []pathDot {
	var out []pathDot
	for _, at := range sorting.SortedFunc(maps.Keys(p.cells), func(a, b [2]int) int { return slices.Compare(a[:], b[:]) }) {
		out = append(out, pathDot{dot{(float64(at[0]) + 0.5) * p.size, (float64(at[1]) + 0.5) * p.size}, p.cells[at]})
	}
	return out
}
