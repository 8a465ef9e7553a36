package nav

import (
	"math"
	"slices"
)

const (
	minCell  = 0.04    // finer maps are planned in blocks of cells up to this size
	maxCells = 1 << 20 // and so are larger ones
)

// Map is an occupancy grid, row by row from the lowest. Negative cells are free.
type Map struct {
	Width, Height int
	Scale         float64 // m per cell
	Origin        Point   // the lower left corner
	Cells         []int8
}

// Grid holds each cell's clearance: the distance from its centre to the nearest cell that
// is not free, or to the edge of the map. It does not change, so planners may share it.
type Grid struct {
	width, height int
	scale         float64
	origin        Point
	clearance     []float32
}

// NewGrid computes the clearances of a map.
func NewGrid(m *Map) *Grid {
	block := int(min(math.Floor(minCell/m.Scale+1e-6), float64(max(m.Width, m.Height, 1))))
	for block = max(block, 1); (m.Width/block+3)*(m.Height/block+3) > maxCells; {
		block++
	}
	// A border of occupied cells keeps every search inside.
	g := &Grid{width: (m.Width+block-1)/block + 2, height: (m.Height+block-1)/block + 2, scale: m.Scale * float64(block)}
	g.origin = Point{X: m.Origin.X - g.scale, Y: m.Origin.Y - g.scale}
	offsets := make([][2]int32, g.width*g.height) // to the nearest obstacle
	for y := 1; y < g.height-1; y++ {
		for x := 1; x < g.width-1; x++ {
			offsets[y*g.width+x] = [2]int32{maxCells, maxCells}
		}
	}
	for i, c := range m.Cells {
		if c >= 0 {
			offsets[(i/m.Width/block+1)*g.width+i%m.Width/block+1] = [2]int32{}
		}
	}
	g.sweep(offsets, 1)
	g.sweep(offsets, -1)
	g.clearance = make([]float32, len(offsets))
	for i, o := range offsets {
		g.clearance[i] = float32(max(0, math.Sqrt(float64(squared(o)))-0.5) * g.scale)
	}
	return g
}

func squared(o [2]int32) int64 { return int64(o[0])*int64(o[0]) + int64(o[1])*int64(o[1]) }

// sweep is one pass of Danielsson's distance transform (1980), upwards for 1 and downwards for -1.
func (g *Grid) sweep(offsets [][2]int32, up int) {
	take := func(i, dx, dy int) {
		o := offsets[i+dy*g.width+dx]
		if o = [2]int32{o[0] + int32(dx), o[1] + int32(dy)}; squared(o) < squared(offsets[i]) {
			offsets[i] = o
		}
	}
	for row := 1; row < g.height-1; row++ {
		first := row * g.width
		if up < 0 {
			first = (g.height - 1 - row) * g.width
		}
		for i := first + 1; i < first+g.width-1; i++ {
			take(i, -1, 0)
			take(i, -1, -up)
			take(i, 0, -up)
			take(i, 1, -up)
		}
		for i := first + g.width - 2; i > first; i-- {
			take(i, 1, 0)
		}
	}
}

// Clearance returns the clearance of the cell that holds p; 0 outside the map.
func (g *Grid) Clearance(p Point) float64 { return float64(g.clearance[g.cell(p)]) }

// cell returns the index of the cell that holds p; outside the map, one of the border.
func (g *Grid) cell(p Point) int {
	x, y := (p.X-g.origin.X)/g.scale, (p.Y-g.origin.Y)/g.scale
	if !(x >= 0 && y >= 0 && x < float64(g.width) && y < float64(g.height)) {
		return 0
	}
	return int(y)*g.width + int(x)
}

func (g *Grid) centre(i int) Point {
	return Point{X: g.origin.X + (float64(i%g.width)+0.5)*g.scale, Y: g.origin.Y + (float64(i/g.width)+0.5)*g.scale}
}

// around calls f for the cells whose centres are within a radius of p, which is on the map.
func (g *Grid) around(p Point, radius float64, f func(cell int, away float64)) {
	at, n := g.cell(p), int(min(radius/g.scale, maxCells))+1
	for y := max(at/g.width-n, 0); y <= min(at/g.width+n, g.height-1); y++ {
		for x := max(at%g.width-n, 0); x <= min(at%g.width+n, g.width-1); x++ {
			if d := distance(p, g.centre(y*g.width+x)); d <= radius {
				f(y*g.width+x, d)
			}
		}
	}
}

// discourage lowers the clearances around a point as an obstacle would, but not below a floor.
func (g *Grid) discourage(p Point, radius, floor float64) {
	g.around(p, radius, func(i int, away float64) { g.clearance[i] = min(g.clearance[i], float32(max(away, floor))) })
}

// with returns a copy that has further obstacles. Clearances above radius stay as they are.
func (g *Grid) with(obstacles []Point, radius float64) *Grid {
	if len(obstacles) == 0 {
		return g
	}
	out := *g
	out.clearance = slices.Clone(g.clearance)
	for _, p := range obstacles {
		g.around(p, radius, func(i int, away float64) { out.clearance[i] = min(out.clearance[i], float32(away)) })
	}
	return &out
}
