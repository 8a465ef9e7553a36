package nav

import (
	"math"
	"slices"
)

const (
	lead        = 0.6  // the robot aims this far ahead on the path
	passing     = 0.2  // a waypoint this near is passed
	astray      = 0.8  // a robot this far from its path gets a new one
	horizon     = 2.0  // obstacles this near can block the path
	mapError    = 0.12 // an obstacle this near a mapped one is taken to be that one
	replanTime  = 1.0  // between searches for one goal, at least
	maxFailures = 10   // searches without a path at one blockage, after which the goal fails
	maxDetours  = 20   // longer paths that restart the patience
	keepRight   = 0.3  // an unmapped obstacle costs as if it reached this much further left
	patience    = 30.0 // time without progress, after which the goal fails
)

// PlannerConfig describes the paths that a robot needs.
type PlannerConfig struct {
	Tolerance
	Clearance float64 // from the robot's centre to any obstacle, at least; above 0
	Comfort   float64 // clearance in which the robot turns freely; paths avoid less
	MaxRadius float64 // more clearance than this is no better
	Penalty   float64 // weight of clearance against length
}

// Route leads a robot to one goal on a map, and around the obstacles that it meets.
type Route struct {
	config    PlannerConfig
	grid      *Grid
	goal      Pose
	path      []Point
	next      int     // the waypoint that the robot drives to
	seen      []Point // obstacles that are not on the map
	age       float64 // of the last search
	waiting   bool    // it found no path
	failures  int
	blockedAt float64 // the length that remained at the first of the failures
	detours   int
	progress  Progress
}

// NewRoute plans a path on the map alone. A goal that the robot is already near needs no room.
func NewRoute(c PlannerConfig, g *Grid, from, goal Pose) (*Route, error) {
	// The middle of a door may lie between the centres of two cells.
	c.Clearance -= min(g.scale, minCell, c.Clearance) / 2
	r := &Route{config: c, grid: g, goal: goal, path: []Point{position(from), position(goal)}, next: 1, age: replanTime}
	if r.final(from).Near() {
		return r, nil
	}
	var err error
	if r.path, err = c.search(g, position(from), position(goal)); err != nil {
		return nil, err
	}
	return r, nil
}

// Len returns the number of waypoints. The first is where the path was planned, and the last is the goal.
func (r *Route) Len() int { return len(r.path) }

// Next returns the index of the waypoint that the robot drives to.
func (r *Route) Next() int { return r.next }

// Waypoint returns a waypoint, headed for the one after it.
func (r *Route) Waypoint(i int) Pose {
	if i == len(r.path)-1 {
		return r.goal
	}
	p, q := r.path[i], r.path[i+1]
	return Pose{X: p.X, Y: p.Y, A: math.Atan2(q.Y-p.Y, q.X-p.X)}
}

// Length returns the length of the path from waypoint i on.
func (r *Route) Length(i int) (length float64) {
	for ; i+1 < len(r.path); i++ {
		length += distance(r.path[i], r.path[i+1])
	}
	return length
}

func (r *Route) final(at Pose) Target {
	return Target{Pose: at.Sub(r.goal), Tolerance: r.config.Tolerance, Planned: true}
}

// Follow returns the target for the next dt. With wait, the robot must stand because its
// path is blocked. After an error the goal has failed. Obstacles are in the map's frame.
func (r *Route) Follow(at Pose, obstacles []Point, dt float64) (t Target, wait bool, err error) {
	here, t := position(at), r.final(at)
	remaining := t.Remaining()
	if t.Near() {
		r.next = len(r.path) - 1
	} else {
		for r.next < len(r.path)-1 && (distance(here, r.path[r.next]) < passing || project(here, r.path[r.next-1], r.path[r.next]) == 1) {
			r.next++
		}
		if r.age += dt; r.age >= replanTime {
			r.review(at, obstacles)
		}
		if r.failures >= maxFailures {
			return t, true, ErrBlocked
		}
		a, b := r.path[r.next-1], r.path[r.next]
		remaining = r.remaining(here)
		if r.next < len(r.path)-1 || distance(here, b) > lead {
			aim := between(a, b, min(1, project(here, a, b)+lead/distance(a, b)))
			t = Target{Pose: at.Sub(Pose{X: aim.X, Y: aim.Y}), Via: true, Planned: true}
		}
	}
	if r.progress.Idle(remaining, dt) > patience {
		return t, true, ErrNoProgress
	}
	return t, r.waiting && !t.Near(), nil
}

func (r *Route) remaining(here Point) float64 {
	return distance(here, r.path[r.next]) + r.Length(r.next)
}

// review searches again if the path is blocked, or if the robot has left it.
func (r *Route) review(at Pose, obstacles []Point) {
	here := position(at)
	var fresh []Point
	for _, p := range obstacles {
		if distance(p, here) <= horizon && r.grid.Clearance(p) > mapError {
			fresh = r.add(fresh, p)
		}
	}
	blocked := slices.ContainsFunc(fresh, func(p Point) bool { return r.blocks(p, here) })
	if !blocked && !r.waiting && offSegment(here, r.path[r.next-1], r.path[r.next]) < astray {
		return
	}
	r.seen = slices.DeleteFunc(r.seen, func(p Point) bool { return hasLeft(p, at, obstacles) })
	for _, p := range fresh {
		r.seen = r.add(r.seen, p)
	}
	path, err := r.config.search(r.gridWithSeen(here, fresh), here, position(r.goal))
	if r.age, r.waiting = 0, err != nil; r.waiting {
		r.seen = nil // some of them may have moved away
		if left := r.remaining(here); r.failures == 0 || left < r.blockedAt-2*horizon {
			r.blockedAt = left
			r.failures = 0
		}
		r.failures++
		return
	}
	before := r.remaining(here)
	r.path = path
	r.next = 1
	if r.remaining(here) > before+1 && r.detours < maxDetours {
		r.detours++
		r.progress = Progress{}
	}
}

// hasLeft reports whether the robot now sees through the place of an earlier obstacle.
func hasLeft(p Point, at Pose, obstacles []Point) bool {
	const beamWidth = 0.05
	here := position(at)
	inView := at.Sub(Pose{X: p.X, Y: p.Y}).X > 0 && distance(here, p) <= 1.5*horizon
	return inView && !slices.ContainsFunc(obstacles, func(q Point) bool { return offSegment(q, here, p) < beamWidth })
}

// gridWithSeen adds the unmapped obstacles to the map. Passing left of the fresh ones costs
// more, so two robots that meet choose opposite sides.
func (r *Route) gridWithSeen(here Point, fresh []Point) *Grid {
	if len(r.seen) == 0 {
		return r.grid
	}
	g := r.grid.with(r.seen, r.config.influence())
	last := Point{X: math.Inf(1)}
	for _, p := range fresh {
		if distance(p, last) < keepRight/3 { // a cost needs no fine outline
			continue
		}
		last = p
		sin, cos := math.Sincos(math.Atan2(p.Y-here.Y, p.X-here.X))
		g.discourage(Point{X: p.X - keepRight*sin, Y: p.Y + keepRight*cos}, r.config.influence(), r.config.Clearance+0.001)
	}
	return g
}

// add appends p unless a point within a cell's width stands for it.
func (r *Route) add(points []Point, p Point) []Point {
	if slices.ContainsFunc(points, func(q Point) bool { return distance(p, q) < r.grid.scale }) {
		return points
	}
	return append(points, p)
}

// blocks reports whether an obstacle is too near the part of the path that lies ahead.
func (r *Route) blocks(p, here Point) bool {
	from := between(r.path[r.next-1], r.path[r.next], project(here, r.path[r.next-1], r.path[r.next]))
	for _, to := range r.path[r.next:] {
		if offSegment(p, from, to) < max(r.config.Clearance, r.config.Comfort)-r.grid.scale {
			return true
		}
		from = to
	}
	return false
}
