// Package scanmap accumulates laser scans into a floor plan, in bounded memory.
// It trusts the recorded poses and does no scan matching.
package scanmap

import (
	"maps"
	"math"
	"slices"
	"sync"

	"callboard/player"
	"callboard/player/floorplan"
)

const (
	minCell  = 0.025  // m
	maxCells = 50_000 // four lines each: the limit of floorplan.NewDriver
	maxReach = 1e7    // m from the origin; keeps cell numbers within int32
)

// Map is the set of grid cells that beams have hit. The cell size doubles when
// there are too many, so the result does not depend on the order of the scans.
// The zero value is empty. A Map is safe for concurrent use.
type Map struct {
	mu    sync.Mutex
	cells map[[2]int32]struct{} // row, column
	shift int                   // number of times the cell size has doubled

	// recent has some of cells, by row and column modulo its size. Most beams hit
	// a cell that was hit before, and this is much faster to consult than the map.
	recent [recentSide][recentSide]recentCell
}

const recentSide = 64

type recentCell struct {
	cell  [2]int32
	valid bool
}

func (m *Map) mark(row, column int32) {
	hit := recentCell{cell: [2]int32{row, column}, valid: true}
	slot := &m.recent[uint32(row)%recentSide][uint32(column)%recentSide]
	if *slot != hit {
		*slot = hit
		m.cells[hit.cell] = struct{}{}
	}
}

// add marks points that are given in the frame of a robot at a pose.
func (m *Map) add(pose player.Transform, points [][2]float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cells == nil {
		m.cells = map[[2]int32]struct{}{}
	}
	sin, cos := math.Sincos(pose.Yaw)
	for _, p := range points {
		x, y := pose.X+p[0]*cos-p[1]*sin, pose.Y+p[0]*sin+p[1]*cos
		if math.Abs(x) < maxReach && math.Abs(y) < maxReach {
			m.mark(int32(math.Floor(y/minCell))>>m.shift, int32(math.Floor(x/minCell))>>m.shift)
		}
	}
	for len(m.cells) > maxCells {
		coarse := make(map[[2]int32]struct{}, maxCells)
		for c := range m.cells {
			coarse[[2]int32{c[0] >> 1, c[1] >> 1}] = struct{}{}
		}
		m.cells = coarse
		clear(m.recent[:])
		m.shift++
	}
}

// Plan returns a closed rectangle for each run of adjacent cells in a row.
func (m *Map) Plan() floorplan.Plan {
	m.mu.Lock()
	defer m.mu.Unlock()
	var plan floorplan.Plan
	size := math.Ldexp(minCell, m.shift)
	edge := func(cell int32) float64 { return math.Round(float64(cell)*size*1000) / 1000 }
	cells := slices.SortedFunc(maps.Keys(m.cells), func(a, b [2]int32) int { return slices.Compare(a[:], b[:]) })
	for len(cells) > 0 {
		row, column, n := cells[0][0], cells[0][1], int32(1)
		for int(n) < len(cells) && cells[n] == [2]int32{row, column + n} {
			n++
		}
		cells = cells[n:]
		x0, y0, x1, y1 := edge(column), edge(row), edge(column+n), edge(row+1)
		if plan.Outlines == nil {
			plan.Min, plan.Max = [2]float64{x0, y0}, [2]float64{x1, y1}
		}
		plan.Min[0], plan.Max = min(plan.Min[0], x0), [2]float64{max(plan.Max[0], x1), y1}
		plan.Outlines = append(plan.Outlines, [][2]float64{{x0, y0}, {x1, y0}, {x1, y1}, {x0, y1}, {x0, y0}})
	}
	return plan
}
