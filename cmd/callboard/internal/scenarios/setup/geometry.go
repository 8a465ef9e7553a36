package setup

import (
	"fmt"
	"math"
)

// box is a rectangle along the axes, in m.
type box struct{ low, high [2]float64 }

func emptyBox() box {
	return box{low: [2]float64{math.Inf(1), math.Inf(1)}, high: [2]float64{math.Inf(-1), math.Inf(-1)}}
}

func (b box) String() string {
	return fmt.Sprintf("x %.2f to %.2f m, y %.2f to %.2f m", b.low[0], b.high[0], b.low[1], b.high[1])
}

func (b box) including(points ...[2]float64) box {
	for _, p := range points {
		for axis, v := range p {
			b.low[axis] = min(b.low[axis], v)
			b.high[axis] = max(b.high[axis], v)
		}
	}
	return b
}

func (b box) widened(margin float64) box {
	return b.including([2]float64{b.low[0] - margin, b.low[1] - margin}, [2]float64{b.high[0] + margin, b.high[1] + margin})
}

func (b box) overlaps(other box) bool {
	return b.low[0] <= other.high[0] && other.low[0] <= b.high[0] && b.low[1] <= other.high[1] && other.low[1] <= b.high[1]
}

func (b box) contains(p [2]float64) bool { return b.overlaps(box{p, p}) }

// meetsPolygon reports whether the box and a polygon have a point in common.
func (b box) meetsPolygon(polygon [][2]float64) bool {
	for _, p := range polygon {
		if b.contains(p) {
			return true
		}
	}
	corners := [][2]float64{b.low, {b.high[0], b.low[1]}, b.high, {b.low[0], b.high[1]}}
	centre := [2]float64{(b.low[0] + b.high[0]) / 2, (b.low[1] + b.high[1]) / 2}
	return polygonContains(polygon, centre) || edgesCross(polygon, corners, b)
}

func polygonContains(polygon [][2]float64, p [2]float64) bool {
	isInside := false
	for i, a := range polygon {
		b := polygon[(i+1)%len(polygon)]
		spansRow := (a[1] > p[1]) != (b[1] > p[1])
		if spansRow && p[0] < a[0]+(p[1]-a[1])/(b[1]-a[1])*(b[0]-a[0]) {
			isInside = !isInside
		}
	}
	return isInside
}

// edgesCross reports whether an edge of one polygon crosses an edge of a small one, which lies in a box.
func edgesCross(polygon, small [][2]float64, around box) bool {
	for i, a := range polygon {
		b := polygon[(i+1)%len(polygon)]
		if !around.overlaps(box{a, a}.including(b)) {
			continue
		}
		for j, c := range small {
			d := small[(j+1)%len(small)]
			if sideOf(a, b, c)*sideOf(a, b, d) < 0 && sideOf(c, d, a)*sideOf(c, d, b) < 0 {
				return true
			}
		}
	}
	return false
}

// sideOf is positive if p is to the left of the line from a to b, and negative to its right.
func sideOf(a, b, p [2]float64) float64 {
	return (b[0]-a[0])*(p[1]-a[1]) - (b[1]-a[1])*(p[0]-a[0])
}
