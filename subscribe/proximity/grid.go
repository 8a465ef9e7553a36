package proximity

import (
	"math"
	"slices"
)

// grid is a spatial index with about two points in a cell. Its lines are quantiles
// of the coordinates, so clusters and outliers do not crowd the cells.
type grid struct {
	xs, ys axis
	points []point // by row, column and index
	starts []int32 // of each cell in points, then the end
	cells  []cell  // by index
}

type cell struct{ column, row int32 }

type point struct {
	x, y  float64
	index int
}

// square returns the squared distance. The conversions prevent fused
// multiplication, so that all platforms agree on ties.
func (p point) square(q point) float64 {
	dx, dy := p.x-q.x, p.y-q.y
	return float64(dx*dx) + float64(dy*dy)
}

// axis lists ascending bounds from −Inf to +Inf. Interval i is [a[i], a[i+1]).
type axis []float64

func newAxis(poses []Pose, coordinate func(*Pose) float64) axis {
	const perInterval = 4
	intervals := int(math.Sqrt(float64(len(poses)) / 2))
	sample := make([]float64, intervals*perInterval)
	for i := range sample { // golden-ratio steps do not resonate with robots parked in rows
		sample[i] = coordinate(&poses[uint64(uint32(i)*0x9e3779b9)*uint64(len(poses))>>32])
	}
	slices.Sort(sample)
	a := append(make(axis, 0, intervals+2), math.Inf(-1))
	for i := perInterval; i < len(sample); i += perInterval {
		a = append(a, sample[i])
	}
	return append(slices.Compact(a), math.Inf(1))
}

// find returns the interval that contains v.
func (a axis) find(v float64) int32 {
	at := 0
	for n := len(a) - 1; n > 1; n -= n / 2 {
		above := 0
		if a[at+n/2] <= v {
			above = 1
		}
		at += n / 2 & -above // a branch here would be mispredicted half the time
	}
	return int32(at)
}

// gap returns the squared distance from v to bound i.
func (a axis) gap(i int32, v float64) float64 { return (a[i] - v) * (a[i] - v) }

// around returns the first and last interval within radius of v, which is in interval at.
func (a axis) around(at int32, v, radius float64) (first, last int32) {
	first, last = at, at
	for first > 0 && v-a[first] <= radius {
		first--
	}
	for int(last) < len(a)-2 && a[last+1]-v <= radius {
		last++
	}
	return first, last
}

func newGrid(poses []Pose) grid {
	g := grid{
		xs: newAxis(poses, func(p *Pose) float64 { return p.X }), ys: newAxis(poses, func(p *Pose) float64 { return p.Y }),
		points: make([]point, len(poses)), cells: make([]cell, len(poses)),
	}
	g.starts = make([]int32, (len(g.xs)-1)*(len(g.ys)-1)+1)
	for i := range poses {
		g.cells[i] = cell{g.xs.find(poses[i].X), g.ys.find(poses[i].Y)}
		g.starts[g.number(g.cells[i])]++
	}
	for i := 1; i < len(g.starts); i++ {
		g.starts[i] += g.starts[i-1]
	}
	for i := len(poses) - 1; i >= 0; i-- {
		start := &g.starts[g.number(g.cells[i])]
		*start--
		g.points[*start] = point{poses[i].X, poses[i].Y, i}
	}
	return g
}

func (g *grid) number(c cell) int32 { return c.row*int32(len(g.xs)-1) + c.column }

// row returns the points of a row from column left to column right.
func (g *grid) row(row, left, right int32) []point {
	return g.points[g.starts[g.number(cell{left, row})]:g.starts[g.number(cell{right, row})+1]]
}

// nearest returns the point nearest to p and its squared distance; the index is −1
// if there is none. It grows a rectangle of cells until no side is nearer than that point.
func (g *grid) nearest(p point) (best point, square float64) {
	best, square = point{index: -1}, math.MaxFloat64
	scan := func(bottom, top, left, right int32) {
		for row := bottom; row <= top; row++ {
			for _, q := range g.row(row, left, right) {
				if d := p.square(q); d <= square && q.index != p.index && (d < square || q.index < best.index) {
					if best, square = q, d; d == 0 { // coincident points share a cell, in index order
						return
					}
				}
			}
		}
	}
	c := g.cells[p.index]
	bottom, top, left, right := c.row, c.row, c.column, c.column
	scan(bottom, top, left, right)
	for grown := true; grown; {
		grown = false
		if g.xs.gap(left, p.x) <= square {
			left, grown = left-1, true
			scan(bottom, top, left, left)
		}
		if g.xs.gap(right+1, p.x) <= square {
			right, grown = right+1, true
			scan(bottom, top, right, right)
		}
		if g.ys.gap(bottom, p.y) <= square {
			bottom, grown = bottom-1, true
			scan(bottom, bottom, left, right)
		}
		if g.ys.gap(top+1, p.y) <= square {
			top, grown = top+1, true
			scan(top, top, left, right)
		}
	}
	return best, square
}

// within counts the points at most radius from p, including p.
func (g *grid) within(p point, radius float64) (n int) {
	left, right := g.xs.around(g.cells[p.index].column, p.x, radius)
	bottom, top := g.ys.around(g.cells[p.index].row, p.y, radius)
	for row := bottom; row <= top; row++ {
		for _, q := range g.row(row, left, right) {
			if math.Sqrt(p.square(q)) <= radius {
				n++
			}
		}
	}
	return n
}
