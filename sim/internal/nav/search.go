package nav

import (
	"container/heap"
	"errors"
	"math"
	"slices"
)

// The reasons for which a goal fails.
var (
	ErrOffMap     = errors.New("the robot is outside the free space of the map")
	ErrGoal       = errors.New("the goal is outside the map, or too near an obstacle")
	ErrNoPath     = errors.New("no path is wide enough for the robot")
	ErrBlocked    = errors.New("an obstacle that is not on the map blocks the path")
	ErrNoProgress = errors.New("the robot gets no nearer to its goal")
)

// search returns waypoints from one point to another, both included. It is A* over eight
// neighbours, with a cost for being near obstacles.
func (c *PlannerConfig) search(g *Grid, from, to Point) ([]Point, error) {
	start, end := g.cell(from), c.end(g, to)
	switch {
	case g.clearance[start] == 0:
		return nil, ErrOffMap
	case end < 0:
		return nil, ErrGoal
	}
	// A robot that is too near an obstacle may leave, but not get nearer.
	passable := func(i int) bool {
		room := g.clearance[i]
		return float64(room) >= c.Clearance || room >= g.clearance[start] && distance(g.centre(i), from) <= 2*c.Clearance
	}
	cost, previous, closed := make([]float64, len(g.clearance)), make([]int32, len(g.clearance)), make([]bool, len(g.clearance))
	goal, open := g.centre(end), &frontier{{cell: start}}
	for !closed[end] {
		if open.Len() == 0 {
			return nil, ErrNoPath
		}
		i := heap.Pop(open).(candidate).cell
		if closed[i] {
			continue
		}
		closed[i] = true
		for k, step := range [...]int{1, -1, g.width, -g.width, g.width + 1, g.width - 1, 1 - g.width, -1 - g.width} {
			next, length := i+step, g.scale
			if closed[next] || !passable(next) {
				continue
			}
			if k >= 4 {
				length *= math.Sqrt2
			}
			total := cost[i] + length*c.costPerMetre(float64(g.clearance[next]))
			if cost[next] == 0 || total < cost[next] {
				cost[next], previous[next] = total, int32(i)
				heap.Push(open, candidate{total + distance(g.centre(next), goal), next})
			}
		}
	}
	path := []Point{to}
	for i := end; i != start; i = int(previous[i]) {
		path = append(path, g.centre(i))
	}
	path = append(path, from)
	slices.Reverse(path)
	return c.straighten(g, path), nil
}

// costPerMetre weighs a clearance. Narrow places are expensive even without a Penalty.
func (c *PlannerConfig) costPerMetre(room float64) float64 {
	const narrowPenalty = 10
	return 1 + (c.Penalty*max(0, c.MaxRadius-room)+narrowPenalty*max(0, c.Comfort-room))/max(c.Clearance, c.Comfort)
}

// influence returns the clearance above which all cells cost the same.
func (c *PlannerConfig) influence() float64 { return max(c.Clearance, c.Comfort, c.MaxRadius) }

// end returns the cell nearest to a goal in which the robot has room and has arrived, or -1.
func (c *PlannerConfig) end(g *Grid, goal Point) int {
	best, nearest := -1, math.Inf(1)
	if room := g.Clearance(goal); room >= c.Clearance {
		return g.cell(goal)
	} else if room > 0 {
		g.around(goal, c.Distance-g.scale/2, func(i int, away float64) {
			if float64(g.clearance[i]) >= c.Clearance && away < nearest {
				best, nearest = i, away
			}
		})
	}
	return best
}

// straighten replaces runs of points by lines that keep about the same clearance.
func (c *PlannerConfig) straighten(g *Grid, path []Point) []Point {
	out := []Point{path[0]}
	for from := 0; from < len(path)-1; {
		to := from + 1
		for to+1 < len(path) && c.shortcut(g, path[from:to+2]) {
			to++
		}
		out, from = append(out, path[to]), to
	}
	return out
}

// shortcut reports whether the line between the ends of a run can replace it.
func (c *PlannerConfig) shortcut(g *Grid, run []Point) bool {
	for i, p := range run {
		room := min(g.Clearance(p), c.influence())
		if g.Clearance(between(run[0], run[len(run)-1], float64(i)/float64(len(run)-1))) < max(room-g.scale, min(room, c.Clearance)) {
			return false
		}
	}
	return true
}

type candidate struct {
	estimate float64
	cell     int
}

// frontier is a heap of the cells to visit.
type frontier []candidate

func (f frontier) Len() int           { return len(f) }
func (f frontier) Less(i, j int) bool { return f[i].estimate < f[j].estimate }
func (f frontier) Swap(i, j int)      { f[i], f[j] = f[j], f[i] }
func (f *frontier) Push(c any)        { *f = append(*f, c.(candidate)) }
func (f *frontier) Pop() any {
	last := (*f)[len(*f)-1]
	*f = (*f)[:len(*f)-1]
	return last
}
