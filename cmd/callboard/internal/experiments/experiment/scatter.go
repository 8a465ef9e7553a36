package experiment

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"callboard/sim"
)

const (
	scatterGap   = 0.1  // m of free space around a robot
	scatterCell  = 0.05 // m, or more if a side would exceed scatterSide
	scatterSide  = 2000 // cells
	scatterTries = 10000
)

// floor is a grid of the places where robots can start. It is immutable once built.
//
// The simulator's bodies are hollow, so a collision test would accept a pose inside a
// rack. Each robot is therefore limited to the area connected to its pose in the file.
type floor struct {
	low           sim.Point
	cell          float64 // m
	width, height int
	clearance     []float64 // m from a cell's centre to the nearest obstacle
	mapped        []bool    // by cell; nil unless the world has a SLAM map
	robots        []footprint
	fixed         int // so many of the first robots stay where they are
}

// footprint is a robot to scatter.
type footprint struct {
	model  int     // index in the world
	radius float64 // m; it can turn on the spot within this circle
	area   *area
}

// area is the part of the floor that robots of one size can reach from one another.
type area struct {
	reached []bool // by cell
	roomy   []int  // the cells with room to turn
}

func newFloor(w *sim.World) *floor {
	low, high := w.Bounds()
	f := &floor{low: low, cell: max(scatterCell, (high.X-low.X)/scatterSide, (high.Y-low.Y)/scatterSide)}
	f.width, f.height = int((high.X-low.X)/f.cell)+1, int((high.Y-low.Y)/f.cell)+1
	f.clearance = slices.Repeat([]float64{math.Inf(1)}, f.width*f.height)
	f.mapped = f.findMapped(w.File())
	gap := max(scatterGap, 2*w.File().Resolution)
	outlines, radii, widest, top := w.Outlines(), map[*sim.Model]float64{}, 0.0, 0.0
	for _, o := range outlines {
		if root := o.Model.Root(); root.Position() != nil {
			for _, p := range o.Points {
				radii[root] = max(radii[root], math.Hypot(p.X-root.Global().X, p.Y-root.Global().Y))
			}
			widest, top = max(widest, radii[root]), max(top, o.High)
		}
	}
	for _, o := range outlines {
		if o.Model.Root().Position() == nil && o.Model.Spec().Obstacle && o.Low <= top {
			for i, p := range o.Points {
				f.addEdge(p, o.Points[(i+1)%len(o.Points)], widest+gap+f.cell)
			}
		}
	}
	for _, m := range w.Robots() {
		if m.Parent() == nil {
			f.addRobot(m, math.Round((radii[m]+gap)*100)/100)
		}
	}
	return f
}

func (f *floor) locate(x, y float64) (column, row int) {
	return min(max(int((x-f.low.X)/f.cell), 0), f.width-1), min(max(int((y-f.low.Y)/f.cell), 0), f.height-1)
}

func (f *floor) centre(cell int) (x, y float64) {
	return f.low.X + (float64(cell%f.width)+0.5)*f.cell, f.low.Y + (float64(cell/f.width)+0.5)*f.cell
}

// addEdge lowers the clearance of the cells within reach of an obstacle's edge.
func (f *floor) addEdge(a, b sim.Point, reach float64) {
	left, bottom := f.locate(min(a.X, b.X)-reach, min(a.Y, b.Y)-reach)
	right, top := f.locate(max(a.X, b.X)+reach, max(a.Y, b.Y)+reach)
	dx, dy := b.X-a.X, b.Y-a.Y
	for row := bottom; row <= top; row++ {
		for cell := row*f.width + left; cell <= row*f.width+right; cell++ {
			x, y := f.centre(cell)
			along := min(max(((x-a.X)*dx+(y-a.Y)*dy)/max(dx*dx+dy*dy, 1e-18), 0), 1)
			f.clearance[cell] = min(f.clearance[cell], math.Hypot(x-a.X-along*dx, y-a.Y-along*dy))
		}
	}
}

func (f *floor) addRobot(m *sim.Model, radius float64) {
	column, row := f.locate(m.Global().X, m.Global().Y)
	start := row*f.width + column
	robot := footprint{model: m.Index(), radius: radius}
	if i := slices.IndexFunc(f.robots, func(o footprint) bool { return o.radius == radius && o.area.reached[start] }); i >= 0 {
		robot.area = f.robots[i].area
	} else {
		size := m.Spec().Size
		robot.area = f.flood(start, max(0.75*f.cell, min(size.X/2, size.Y/2, f.clearance[start])), radius)
		f.keepMapped(robot.area, radius)
	}
	f.robots = append(f.robots, robot)
}

// flood finds the area connected to start by cells with at least the clearance passage.
func (f *floor) flood(start int, passage, radius float64) *area {
	a := &area{reached: make([]bool, len(f.clearance))}
	a.reached[start] = true
	for queue := []int{start}; len(queue) > 0; queue = queue[1:] {
		cell := queue[0]
		if f.clearance[cell] >= radius {
			a.roomy = append(a.roomy, cell)
		}
		for _, step := range [...][2]int{{1, 0}, {-1, 0}, {0, 1}, {0, -1}} {
			column, row := cell%f.width+step[0], cell/f.width+step[1]
			next := row*f.width + column
			if column >= 0 && column < f.width && row >= 0 && row < f.height && !a.reached[next] && f.clearance[next] >= passage {
				a.reached[next] = true
				queue = append(queue, next)
			}
		}
	}
	return a
}

// ScatterWithin moves the robots of a new world to random poses that they can reach and
// that allowed accepts. They keep gap metres more between them than --scatter does.
func ScatterWithin(w *sim.World, seed uint64, gap float64, allowed func(x, y float64) bool) error {
	f := newFloor(w)
	filtered := map[*area]bool{}
	for i, robot := range f.robots {
		f.robots[i].radius += gap / 2
		if !filtered[robot.area] {
			filtered[robot.area] = true
			robot.area.roomy = slices.DeleteFunc(robot.area.roomy, func(cell int) bool { return !allowed(f.centre(cell)) })
		}
	}
	return f.scatter(w, seed)
}

type circle struct{ x, y, radius float64 }

// scatter moves the robots of a new world to random poses.
func (f *floor) scatter(w *sim.World, seed uint64) error {
	random := rand.New(rand.NewPCG(seed, math.MaxUint64)) // models and wanderers use the low streams
	var taken []circle
	for i, robot := range f.robots {
		m := w.Models()[robot.model]
		if i < f.fixed {
			taken = append(taken, circle{m.Global().X, m.Global().Y, robot.radius})
			continue
		}
		c, ok := f.pick(robot, taken, random)
		if !ok && f.fixed > 0 {
			return fmt.Errorf("--team found no free place for robot %q; the world needs more room between its walls for a team above %d", m.Name(), i)
		}
		if !ok {
			return fmt.Errorf("--scatter found no free place for robot %q; the world needs more room between its walls", m.Name())
		}
		taken = append(taken, c)
		m.SetPose(sim.Pose{X: c.x, Y: c.y, Z: m.Pose().Z, A: 2 * math.Pi * random.Float64()})
		if spec := m.Spec().Position; !spec.Odometry {
			m.Position().SetReported(m.Global())
		} else if spec.Origin != nil {
			m.Position().SetReported(spec.Origin.Sub(m.Global()))
		}
	}
	return nil
}

func (f *floor) pick(robot footprint, taken []circle, random *rand.Rand) (circle, bool) {
	cells := robot.area.roomy
	for try := 0; try < scatterTries && len(cells) > 0; try++ {
		x, y := f.centre(cells[random.IntN(len(cells))])
		if !slices.ContainsFunc(taken, func(c circle) bool { return math.Hypot(c.x-x, c.y-y) < c.radius+robot.radius }) {
			return circle{x, y, robot.radius}, true
		}
	}
	return circle{}, false
}
