package simdriver

import (
	"math"
	"slices"

	"callboard/sim"
	"callboard/sim/internal/nav"
)

const (
	avoiderPatience = 60 // s without progress, after which an avoider gives up
	sightRange      = 3  // m beyond its look-ahead, within which an avoider notes obstacles
)

// guide is a running avoider or planner: a driver that moves a base to a goal by itself.
// It belongs to the goroutine that owns the world.
type guide struct {
	*standIn
	simulation *Simulation
	model      *sim.Model
	users      int // open devices, and planners that command it

	goal                  sim.Pose // in the frame of its input
	active, done, refused bool     // it follows the goal, has reached it, has given it up
	hadGoal               bool
	logged                *sim.Pose // the last goal whose failure was logged
	driving               bool      // the base has a command of this guide

	// Of a planner.
	below    *guide // its avoider; nil: it commands the base
	route    *nav.Route
	disabled bool

	// Of an avoider.
	steering nav.Avoider
	progress nav.Progress
	rangers  []*sim.Model
	memory   nav.Memory // in the world's frame
	eyes     []eye
	watching bool // the eyes have their poses from before the last step
	sighted  bool // the memory holds a scan
	points   []nav.Point
}

// eye is one sensor of an avoider's rangers.
type eye struct {
	model  *sim.Model
	sensor int
	before sim.Pose    // in the world, before the last step
	hits   []nav.Point // of its last scan, in the world
}

// guideOf returns the simulation's instance of an avoider or planner. The caller holds mu.
func (s *Simulation) guideOf(spec *standIn) *guide {
	if g := s.instances[spec]; g != nil {
		return g
	}
	g := &guide{standIn: spec, simulation: s, model: s.models[spec.base], steering: nav.Avoider{AvoiderConfig: spec.avoider}}
	s.instances[spec] = g
	for _, m := range spec.scanners {
		g.rangers = append(g.rangers, s.models[m])
		for i := range m.Ranger.Sensors {
			g.eyes = append(g.eyes, eye{model: s.models[m], sensor: i})
		}
	}
	if spec.output.standIn != nil {
		g.below = s.guideOf(spec.output.standIn)
	}
	s.mail.attach(func() {
		s.guides = append(s.guides, g) // after its avoider, which must look first
		if spec.alwaysOn {
			g.use(true)
		}
	})
	return g
}

func (g *guide) plans() bool { return g.grid != nil }

// use counts a user in or out. As in Player, a driver opens the devices that it requires
// while it has users, and loses its goal with the last one.
func (g *guide) use(open bool) {
	if open {
		g.users++
	} else {
		g.users--
	}
	if open && g.users > 1 || !open && g.users > 0 {
		return
	}
	if !open {
		g.forget()
		g.disabled = false
	}
	for _, m := range append([]*sim.Model{g.model}, g.rangers...) {
		if open {
			m.Subscribe()
		} else {
			m.Unsubscribe()
		}
	}
	if g.below != nil {
		g.below.use(open)
	}
}

// forget ends the goal, and drops what the guide has seen.
func (g *guide) forget() {
	g.cancel()
	g.memory, g.watching, g.sighted = nav.Memory{}, false, false
	for i := range g.eyes {
		g.eyes[i].hits = nil
	}
}

// cancel ends the goal.
func (g *guide) cancel() {
	g.halt()
	g.active, g.done, g.refused, g.route = false, false, false, nil
}

// halt stops the base, unless it follows somebody else's command.
func (g *guide) halt() {
	if !g.driving {
		return
	}
	g.driving = false
	g.model.Position().SetVelocity(0, 0, 0)
	g.steering.Reset()
	if g.below != nil {
		g.below.steering.Reset()
	}
}

// fail stops the robot and reports that the goal cannot be reached.
func (g *guide) fail(why error) {
	g.cancel()
	g.refused = true
	if g.logged != nil && *g.logged == g.goal { // programs repeat their goal
		return
	}
	g.logged = new(g.goal)
	g.simulation.log.Warn("a goal is unreachable", "driver", g.name, "model", g.model.Name(), "x", g.goal.X, "y", g.goal.Y, "reason", why)
}

// pose returns the robot's pose in the frame of the guide's input.
func (g *guide) pose() sim.Pose {
	if g.input.localizes() || !g.model.Spec().Position.Odometry {
		return g.model.Global()
	}
	return g.model.Position().Reported()
}

// start replaces the goal.
func (g *guide) start(goal sim.Pose) {
	g.hadGoal = true
	if g.active && goal == g.goal { // programs repeat their goal in every cycle
		return
	}
	if math.IsNaN(0*goal.A) || !(math.Hypot(goal.X, goal.Y) <= maxOption) {
		g.goal = sim.Pose{}
		g.fail(nav.ErrGoal)
		return
	}
	g.goal, g.active, g.done, g.refused, g.progress = goal, true, false, false, nav.Progress{}
	if !g.plans() {
		return
	}
	var err error
	if g.route, err = nav.NewRoute(g.planner, g.grid(), g.pose(), goal); err != nil {
		g.fail(err)
	}
}

// drive commands the base for the next step.
func (g *guide) drive() {
	if g.users == 0 {
		return
	}
	if !g.plans() {
		g.look()
	}
	if !g.active || g.disabled {
		return
	}
	g.simulation.commanded(g.model)
	target, wait, err := g.target()
	switch {
	case err != nil:
		g.fail(err)
	case target.Reached():
		g.halt()
		g.active, g.done = false, true
	case wait:
		g.driving = true // whatever moved the base before
		g.halt()
	default:
		g.driving = true
		g.approach(target)
	}
}

func (g *guide) target() (t nav.Target, wait bool, err error) {
	at, dt := g.pose(), g.simulation.world.Interval().Seconds()
	if g.plans() {
		if g.points = g.points[:0]; g.below != nil {
			g.points = g.below.obstacles(g.points, at)
		}
		return g.route.Follow(at, g.points, dt)
	}
	t = nav.Target{Pose: at.Sub(g.goal), Tolerance: g.tolerance}
	if g.progress.Idle(t.Remaining(), dt) > avoiderPatience {
		err = nav.ErrNoProgress
	}
	return t, false, err
}

func (g *guide) approach(t nav.Target) {
	base := g.model.Position()
	switch {
	case !g.plans():
		g.steer(t)
	case g.below != nil:
		g.below.hadGoal = true
		g.below.cancel() // the planner's target replaces a client's goal
		g.below.steer(t)
	default:
		if t.Near() {
			t.X, t.Y = 0, 0
		}
		to := base.Reported().Add(t.Pose)
		base.Goto(to.X, to.Y, to.A)
	}
}

// steer lets an avoider set the velocity. The robot stands until it has a scan.
func (g *guide) steer(t nav.Target) {
	base, step := g.model.Position(), g.simulation.world.Interval()
	var speed, turn float64
	if g.sighted {
		g.points = g.obstacles(g.points[:0], sim.Pose{})
		// A command holds until the base's next update.
		speed, turn = g.steering.Steer(t, g.points, base.Stalled(), max(step, g.model.Spec().Interval).Seconds())
	}
	base.SetVelocity(speed, 0, turn)
}

// obstacles appends what an avoider has seen, in a frame in which the robot is at a pose.
func (g *guide) obstacles(out []nav.Point, at sim.Pose) []nav.Point {
	return nav.Transform(out, at.Add(g.model.Global().Sub(sim.Pose{})), g.memory.Points()...)
}

// look notes the scans of the last step, which were taken before its move.
func (g *guide) look() {
	world, fresh := g.simulation.world, false
	for i := range g.eyes {
		e := &g.eyes[i]
		if r := e.model.Ranger(); g.watching && slices.Contains(world.Updated(), e.model) {
			e.hits, fresh = g.hits(e.hits[:0], e.before, g.simulation.sensedRanges(e.model, e.sensor), r.Bearings(e.sensor), r.Sensors()[e.sensor].MaxRange), true
		}
		e.before = e.model.Ranger().Place(e.sensor)
	}
	if g.watching = true; fresh {
		g.points = g.points[:0]
		for _, e := range g.eyes {
			g.points = append(g.points, e.hits...)
		}
		g.memory.Update(world.Seconds(), g.model.Global(), g.avoider.Radius, g.points)
		g.sighted = true
	}
}

func (g *guide) hits(out []nav.Point, from sim.Pose, ranges, bearings []float64, maxRange float64) []nav.Point {
	for i, r := range ranges {
		if r < min(maxRange, g.avoider.LookAhead+sightRange) {
			sin, cos := math.Sincos(from.A + bearings[i])
			out = append(out, nav.Point{X: from.X + r*cos, Y: from.Y + r*sin})
		}
	}
	return out
}
