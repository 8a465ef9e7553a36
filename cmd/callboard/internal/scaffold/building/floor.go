package building

import (
	"image"
	"math"
	"slices"

	"callboard/internal/sorting"
)

const (
	finestCell     = 0.05 // m
	maxCells       = 1500 // along a side
	startClearance = 0.45 // m from a robot's centre to the walls at the start
	passClearance  = 0.2  // m that a robot's centre needs to drive through a gap
	// An inside covers minInsideShare of the walls' box, or has one part whose own box covers
	// minSpanShare of it, as a narrow wing does. Less is taken for hollow obstacles on an open floor.
	minInsideShare = 0.3
	minSpanShare   = 0.5
)

// doorRadii are half the widths of the gaps in an outer wall that count as doors, in
// metres. The narrowest that leaves an inside applies.
var doorRadii = []float64{1.1, 2.5}

// floor is a grid over the walls' box and a margin, with row 0 at the bottom.
type floor struct {
	cell          float64 // m
	margin        int     // cells
	width, height int
	wall, unknown []bool
	clearance     []float64 // m to the nearest wall
	knownRoom     []float64 // m to the nearest wall or unknown cell
	area          []int     // the cells in which robots start, in ascending order
}

func newFloor(b *Building) *floor {
	f := &floor{cell: max(finestCell, max(b.Width, b.Height)/maxCells)}
	f.margin = int(slices.Max(doorRadii)/f.cell) + 3
	f.width = int(math.Ceil(b.Width/f.cell)) + 2*f.margin
	f.height = int(math.Ceil(b.Height/f.cell)) + 2*f.margin
	f.wall = make([]bool, f.width*f.height)
	f.unknown = make([]bool, f.width*f.height)
	for y := b.box.Min.Y; y < b.box.Max.Y; y++ {
		for x := b.box.Min.X; x < b.box.Max.X; x++ {
			level := b.plan.Pixels.GrayAt(x, y).Y
			if b.Walls.contains(level) {
				f.markPixel(f.wall, x-b.box.Min.X, b.box.Max.Y-1-y, b.plan.Scale)
			} else if b.IsMapped && level == unknownCell {
				f.markPixel(f.unknown, x-b.box.Min.X, b.box.Max.Y-1-y, b.plan.Scale)
			}
		}
	}
	f.clearance = f.distances(func(cell int) bool { return f.wall[cell] })
	f.knownRoom = f.distances(func(cell int) bool { return f.wall[cell] || f.unknown[cell] })
	return f
}

// markPixel sets the cells that a pixel overlaps.
func (f *floor) markPixel(cells []bool, x, y int, scale float64) {
	const slack = 1e-6 // keeps a pixel out of cells that it only touches
	size := scale / f.cell
	for row := int((float64(y) + slack) * size); row <= int((float64(y+1)-slack)*size); row++ {
		for column := int((float64(x) + slack) * size); column <= int((float64(x+1)-slack)*size); column++ {
			cells[(row+f.margin)*f.width+column+f.margin] = true
		}
	}
}

// locate returns the cell of a point that is measured from the walls' lower left corner.
func (f *floor) locate(x, y float64) (cell int, inBox bool) {
	column := int(math.Floor(x/f.cell)) + f.margin
	row := int(math.Floor(y/f.cell)) + f.margin
	return row*f.width + column, f.isInBox(column, row)
}

func (f *floor) centre(cell int) (x, y float64) {
	return (float64(cell%f.width-f.margin) + 0.5) * f.cell, (float64(cell/f.width-f.margin) + 0.5) * f.cell
}

func (f *floor) isInBox(column, row int) bool {
	return column >= f.margin && column < f.width-f.margin && row >= f.margin && row < f.height-f.margin
}

func (f *floor) withinBox() []bool {
	within := make([]bool, len(f.wall))
	for cell := range within {
		within[cell] = f.isInBox(cell%f.width, cell/f.width)
	}
	return within
}

func (f *floor) hasRoom(cell int) bool { return f.knownRoom[cell] >= startClearance }

func (f *floor) cells(accept func(cell int) bool) (cells []int) {
	for cell := range f.wall {
		if accept(cell) {
			cells = append(cells, cell)
		}
	}
	return cells
}

// distances returns each cell's distance to the nearest source in metres, by a chamfer transform.
func (f *floor) distances(isSource func(cell int) bool) []float64 {
	distance := slices.Repeat([]float64{math.Inf(1)}, len(f.wall))
	for _, cell := range f.cells(isSource) {
		distance[cell] = 0
	}
	relax := func(cell, direction int) {
		for _, step := range [...][2]int{{1, 0}, {-1, 1}, {0, 1}, {1, 1}} {
			length := f.cell
			if step[0] != 0 && step[1] != 0 {
				length *= math.Sqrt2
			}
			if other, ok := f.neighbour(cell, direction*step[0], direction*step[1]); ok {
				distance[cell] = min(distance[cell], distance[other]+length)
			}
		}
	}
	for cell := range distance {
		relax(cell, -1)
	}
	for cell := range slices.Backward(distance) {
		relax(cell, 1)
	}
	return distance
}

func (f *floor) neighbour(cell, columns, rows int) (int, bool) {
	column := cell%f.width + columns
	row := cell/f.width + rows
	return row*f.width + column, column >= 0 && column < f.width && row >= 0 && row < f.height
}

// flood returns the passable cells that are connected to start, and marks them in reached.
func (f *floor) flood(start int, reached []bool, passable func(cell int) bool) []int {
	reached[start] = true
	cells := []int{start}
	for i := 0; i < len(cells); i++ {
		for _, step := range [...][2]int{{1, 0}, {-1, 0}, {0, 1}, {0, -1}} {
			if next, ok := f.neighbour(cells[i], step[0], step[1]); ok && !reached[next] && passable(next) {
				reached[next] = true
				cells = append(cells, next)
			}
		}
	}
	return cells
}

// inside returns the cells that a disc wider than a door cannot touch when it comes from
// outside. If the walls enclose too little, it returns their whole box and false.
func (f *floor) inside() (cells []bool, enclosed bool) {
	box := f.withinBox()
	boxCells := (f.width - 2*f.margin) * (f.height - 2*f.margin)
	for _, radius := range doorRadii {
		discCentres := make([]bool, len(box))
		f.flood(0, discCentres, func(cell int) bool { return f.clearance[cell] >= radius })
		fromOutside := f.distances(func(cell int) bool { return discCentres[cell] })
		inside := make([]bool, len(box))
		count := 0
		hasRoom := false
		for cell := range inside {
			if box[cell] && fromOutside[cell] > radius {
				inside[cell] = true
				count++
				hasRoom = hasRoom || f.hasRoom(cell)
			}
		}
		isLarge := float64(count) >= minInsideShare*float64(boxCells) || float64(f.widestSpan(inside)) >= minSpanShare*float64(boxCells)
		if hasRoom && isLarge {
			return inside, true
		}
	}
	return box, false
}

// widestSpan returns the number of cells in the largest box around a connected part of the inside that has room for a robot.
func (f *floor) widestSpan(inside []bool) (widest int) {
	reached := make([]bool, len(inside))
	isInside := func(cell int) bool { return inside[cell] && f.clearance[cell] > passClearance } // a wall connects nothing
	for seed := range inside {
		if reached[seed] || !inside[seed] || !f.hasRoom(seed) {
			continue
		}
		var span image.Rectangle
		for _, cell := range f.flood(seed, reached, isInside) {
			span = span.Union(image.Rect(cell%f.width, cell/f.width, cell%f.width+1, cell/f.width+1))
		}
		widest = max(widest, span.Dx()*span.Dy())
	}
	return widest
}

// selectArea sets the start area to the largest connected one that has a cell of seeds.
func (f *floor) selectArea(inside []bool, seeds []int) {
	reached := make([]bool, len(inside))
	passable := func(cell int) bool { return inside[cell] && f.knownRoom[cell] > passClearance+f.cell/2 }
	for _, seed := range seeds {
		if reached[seed] || !passable(seed) {
			continue
		}
		area := slices.DeleteFunc(f.flood(seed, reached, passable), func(cell int) bool { return !f.hasRoom(cell) })
		if len(area) > len(f.area) {
			f.area = area
		}
	}
	sorting.Sort(f.area)
}

// hasExit reports whether a robot can drive from the start area to the outside or into unknown space.
func (f *floor) hasExit(inside []bool) bool {
	reachable := f.flood(f.area[0], make([]bool, len(inside)), func(cell int) bool { return f.clearance[cell] > passClearance })
	return slices.ContainsFunc(reachable, func(cell int) bool { return !inside[cell] || f.unknown[cell] })
}

// roomiest returns the cell of the start area that is farthest from its edge, and that distance in metres.
func (f *floor) roomiest() (cell int, radius float64) {
	inArea := make([]bool, len(f.wall))
	for _, cell := range f.area {
		inArea[cell] = true
	}
	depth := f.distances(func(cell int) bool { return !inArea[cell] })
	cell = f.area[0]
	for _, other := range f.area {
		if depth[other] > depth[cell] {
			cell = other
		}
	}
	return cell, depth[cell]
}
