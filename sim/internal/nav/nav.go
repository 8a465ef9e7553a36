// Package nav is the navigation of simulated robots: a local obstacle avoider and a grid
// planner. It has no clock, goroutine or random source, so equal inputs give equal motion.
// Lengths are in m, angles in rad and times in s. See DESIGN.md.
package nav

import (
	"math"

	"callboard/sim/worldfile"
)

type (
	// Pose is a position and a heading.
	Pose = worldfile.Pose
	// Point is a position.
	Point = worldfile.Point
)

// Tolerance is how near a goal counts as reached.
type Tolerance struct{ Distance, Angle float64 }

// Target is a pose to drive to, in the robot's frame.
type Target struct {
	Pose
	Tolerance
	Via     bool // the path continues there, so the robot does not slow down
	Planned bool // a planner chose the route, so it may be narrower than the turning circle
}

// Near reports whether only the heading is left to correct.
func (t Target) Near() bool { return !t.Via && math.Hypot(t.X, t.Y) <= t.Distance }

// Reached reports whether the robot is within both tolerances.
func (t Target) Reached() bool { return t.Near() && math.Abs(t.A) <= t.Angle }

// Remaining measures the work that is left, for a Progress: the distance, and at the end the turn.
func (t Target) Remaining() float64 {
	if t.Near() {
		return math.Abs(t.A) - math.Pi
	}
	return math.Hypot(t.X, t.Y)
}

// Progress detects a robot that gets no nearer to its goal. The zero value starts a goal.
type Progress struct {
	started    bool
	best, idle float64
}

// Idle takes the work that remains after dt, and returns the time since it last fell to a new low.
func (p *Progress) Idle(remaining, dt float64) float64 {
	const gain = 0.05
	if p.idle += dt; !p.started || remaining < p.best-gain {
		*p = Progress{started: true, best: remaining}
	}
	return p.idle
}

// Transform appends points that are given in a frame to out, in the frame's parent.
func Transform(out []Point, frame Pose, points ...Point) []Point {
	sin, cos := math.Sincos(frame.A)
	for _, p := range points {
		out = append(out, Point{X: frame.X + p.X*cos - p.Y*sin, Y: frame.Y + p.X*sin + p.Y*cos})
	}
	return out
}

func position(p Pose) Point { return Point{X: p.X, Y: p.Y} }

func distance(a, b Point) float64 { return math.Sqrt((a.X-b.X)*(a.X-b.X) + (a.Y-b.Y)*(a.Y-b.Y)) }

func between(a, b Point, part float64) Point {
	return Point{X: a.X + (b.X-a.X)*part, Y: a.Y + (b.Y-a.Y)*part}
}

// project returns the part of the way from a to b, 0 to 1, at which p is nearest.
func project(p, a, b Point) float64 {
	dx, dy := b.X-a.X, b.Y-a.Y
	if dx == 0 && dy == 0 {
		return 1
	}
	return max(0, min(1, ((p.X-a.X)*dx+(p.Y-a.Y)*dy)/(dx*dx+dy*dy)))
}

func offSegment(p, a, b Point) float64 { return distance(p, between(a, b, project(p, a, b))) }

func angleBetween(a, b float64) float64 { return math.Abs(worldfile.NormalizeAngle(a - b)) }
