package sim

import (
	"math"

	"callboard/sim/worldfile"
)

// minRing is the least number of sensors that are worth casting together.
const minRing = lanes / 2

// ring is consecutive sensors of a ranger that have one ray each, at one height, such as
// sonars. Their rays are cast together, and measure what each would alone.
type ring struct {
	mounts []mount
	fan    *fan    // of one sample
	z      float64 // m above the ranger
	spread float64 // from the first sensor to the farthest, m
	length float64 // of the longest ray, m
	isRaw  bool    // no sensor has noise or clips its range

	aimed                      // first is the ranger's heading
	ranges, returned []float64 // by sensor, with room for a bundle more
}

// mount is a sensor of a ring, in the ranger's frame.
type mount struct {
	x, y, a float64 // m, m, rad
	length  float64 // of its ray, m
}

// rayHeight returns how far above the ranger a sensor's rays are, m.
func rayHeight(s *worldfile.Sensor) float64 { return s.Pose.Z + s.Size.Z/2 }

// ringSize returns how many of the first sensors can share a ring. Angular noise rules a
// sensor out: its random number depends on what the sensor before it has hit.
func ringSize(sensors []worldfile.Sensor) int {
	for i := range sensors {
		s := &sensors[i]
		if s.Samples != 1 || s.NoiseAngular != 0 || rayHeight(s) != rayHeight(&sensors[0]) {
			return i
		}
	}
	return len(sensors)
}

func newRing(sensors []worldfile.Sensor, f *fan) *ring {
	n := len(sensors)
	first := &sensors[0]
	g := &ring{
		mounts: make([]mount, n), fan: f, z: rayHeight(first), isRaw: true, aimed: newAimed(n),
		ranges: make([]float64, n, n+lanes), returned: make([]float64, n, n+lanes),
	}
	for i, s := range sensors {
		g.mounts[i] = mount{x: s.Pose.X, y: s.Pose.Y, a: s.Pose.A, length: s.MaxRange}
		g.spread = max(g.spread, math.Hypot(s.Pose.X-first.Pose.X, s.Pose.Y-first.Pose.Y))
		g.length = max(g.length, s.MaxRange)
		if s.NoiseConst != 0 || s.NoiseProp != 0 || s.Clip {
			g.isRaw = false
		}
	}
	return g
}

// stance is a ranger's pose in the world, with the sine and cosine of its heading.
type stance struct {
	Pose
	sin, cos float64
}

// locate returns where a sensor is in the world, exactly as Pose.Add does.
func (s *stance) locate(m *mount) (x, y float64) {
	return s.X + m.x*s.cos - m.y*s.sin, s.Y + m.x*s.sin + m.y*s.cos
}

// begin sets the caster to the first sensor, with a window that holds the rays of all.
func (g *ring) begin(c *caster, m *Model) stance {
	at := stance{Pose: m.global.Add(m.spec.Origin)}
	at.sin, at.cos = math.Sincos(at.A)
	x, y := at.locate(&g.mounts[0])
	c.begin(Pose{X: x, Y: y, Z: at.Z + g.z}, g.length, m.root.index, nil)
	c.spread = int32(min(g.spread*c.grid.perMetre, maxReach)) + 2 // for rounding, and for cell 0, which is twice as wide
	return at
}

// measure takes the reading of all sensors of the ring, which is on m.
func (g *ring) measure(c *caster, m *Model) {
	at := g.begin(c, m)
	g.aim(at.A)
	if !g.together(c, &at, m.root) {
		g.singly(c, &at)
	}
}

// aim sets the directions of the rays for a heading of the ranger, as Ranger.aim does.
func (g *ring) aim(heading float64) {
	if g.first == heading {
		return
	}
	g.first = heading
	for i := range g.mounts {
		direction := worldfile.NormalizeAngle(heading + g.mounts[i].a)
		rounded := float64(float32(direction))
		sin, cos := math.Sincos(direction)
		sin, cos = g.fan.turn(0, sin, cos, rounded-direction)
		if isAlongAxis(sin, cos) {
			sin, cos = aim(rounded)
		}
		g.sin[i] = sin
		g.cos[i] = cos
	}
}

// start moves the caster to a sensor.
func (g *ring) start(c *caster, at *stance, i int) {
	x, y := at.locate(&g.mounts[i])
	c.shift(x, y, g.mounts[i].length)
	c.open()
}

// together casts the rays in bundles, and reports whether it could.
func (g *ring) together(c *caster, at *stance, own *root) bool {
	view := c.view(own, len(g.mounts))
	if view == nil {
		return false
	}
	for i := range g.mounts {
		g.start(c, at, i)
		c.starts[i/lanes].set(i%lanes, c)
	}
	c.sin = g.sin
	c.cos = g.cos
	c.castAll(view, startsSize, g.ranges, g.returned)
	return true
}

// singly casts one ray after another.
func (g *ring) singly(c *caster, at *stance) {
	for i := range g.mounts {
		g.start(c, at, i)
		c.sin = g.sin[i:]
		c.cos = g.cos[i:]
		c.singly(g.ranges[i:i+1], g.returned[i:i+1])
	}
}
