package demo

import (
	"math"

	"callboard/bridge/node"
	"callboard/sim"
)

// cell is a broker's coverage: a rectangle of the floor, in metres.
type cell struct{ x0, y0, x1, y1 float64 }

// coverage divides a rectangle among n brokers. Rows alternate in direction, so that each cell
// borders the previous one.
func coverage(n int, low, high sim.Point) []cell {
	width, height := high.X-low.X, high.Y-low.Y
	rows := max(1, min(n, int(math.Round(math.Sqrt(float64(n)*height/width)))))
	var cells []cell
	for row := range rows {
		columns := n / rows
		if row < n%rows {
			columns++
		}
		top := high.Y - height*float64(row)/float64(rows)
		for i := range columns {
			if row%2 == 1 {
				i = columns - 1 - i
			}
			left := low.X + width*float64(i)/float64(columns)
			cells = append(cells, cell{left, top - height/float64(rows), left + width/float64(columns), top})
		}
	}
	return cells
}

// holds reports whether a position is within margin of the cell.
func (c cell) holds(x, y, margin float64) bool {
	return x >= c.x0-margin && x < c.x1+margin && y >= c.y0-margin && y < c.y1+margin
}

// borders reports whether two cells share more than a corner.
func (c cell) borders(d cell) bool {
	const least = 1e-6
	across := min(c.x1, d.x1) - max(c.x0, d.x0)
	along := min(c.y1, d.y1) - max(c.y0, d.y0)
	return across > -least && along > -least && max(across, along) > least
}

// in returns the cell as a broker's coverage in a world.
func (c cell) in(world string) *node.Coverage {
	return &node.Coverage{World: world, Area: [][2]float64{{c.x0, c.y0}, {c.x1, c.y0}, {c.x1, c.y1}, {c.x0, c.y1}}}
}

// at returns the index of the cell that contains a position, or -1. It keeps the previous cell
// within a margin, to avoid repeated hand-overs along a border.
func at(cells []cell, x, y float64, before int) int {
	const margin = 0.25
	if before >= 0 && cells[before].holds(x, y, margin) {
		return before
	}
	for i, c := range cells {
		if c.holds(x, y, 0) {
			return i
		}
	}
	return -1
}
