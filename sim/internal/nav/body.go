package nav

import (
	"math"
	"slices"
)

// Body bounds a robot: it lies within both a box and a circle around its centre of rotation.
type Body struct {
	Front, Rear, HalfWidth, Radius float64
	Margin                         float64 // an obstacle this near may already touch it
}

// Include grows the body to hold a point.
func (b *Body) Include(p Point) {
	b.Front = max(b.Front, p.X)
	b.Rear = max(b.Rear, -p.X)
	b.HalfWidth = max(b.HalfWidth, math.Abs(p.Y))
	b.Radius = max(b.Radius, math.Hypot(p.X, p.Y))
}

// TurningRadius returns the clearance that a turn in place needs.
func (b *Body) TurningRadius() float64 { return b.Radius + b.Margin }

// PassingRadius returns the clearance that driving straight needs, with a safety distance.
func (b *Body) PassingRadius(safety float64) float64 {
	const steeringError = 0.03
	return b.HalfWidth + max(safety, b.Margin+steeringError)
}

// gap returns the distance from the body to a point, negative inside.
func (b *Body) gap(p Point) float64 {
	return max(p.X-b.Front, -p.X-b.Rear, math.Abs(p.Y)-b.HalfWidth, distance(p, Point{})-b.Radius)
}

// nearestGap returns the distance from the body to the nearest obstacle ahead of its centre.
func (b *Body) nearestGap(obstacles []Point) float64 {
	nearest := math.Inf(1)
	for _, p := range obstacles {
		if p.X > 0 && p.X-b.Front < nearest && math.Abs(p.Y)-b.HalfWidth < nearest {
			nearest = min(nearest, b.gap(p))
		}
	}
	return nearest
}

// crowdedBehind reports whether a robot of the same shape behind this one could touch it if both turned.
func (b *Body) crowdedBehind(obstacles []Point) bool {
	reach := b.TurningRadius() + b.Radius - b.HalfWidth
	return slices.ContainsFunc(obstacles, func(p Point) bool { return p.X < 0 && distance(p, Point{}) < reach })
}

// roomAhead returns how far the body can drive straight.
func (b *Body) roomAhead(obstacles []Point) float64 {
	room := math.Inf(1)
	for _, p := range obstacles {
		if p.X > b.Front && math.Abs(p.Y) < b.HalfWidth+b.Margin {
			room = min(room, p.X-b.Front-b.Margin)
		}
	}
	return room
}

// canMove reports whether a short move keeps the margin, or at least gets no nearer to an obstacle within it.
func (b *Body) canMove(obstacles []Point, forward, angle float64) bool {
	sin, cos := math.Sincos(angle)
	reach := b.TurningRadius() + math.Abs(forward)
	for _, p := range obstacles {
		if math.Abs(p.X) > reach || math.Abs(p.Y) > reach {
			continue
		}
		after := Point{X: (p.X-forward)*cos + p.Y*sin, Y: p.Y*cos - (p.X-forward)*sin}
		if b.gap(after) < min(b.Margin, b.gap(p))-1e-9 {
			return false
		}
	}
	return true
}
