package sim

import (
	"math"
	"math/rand/v2"

	"callboard/sim/worldfile"
)

// Ranger holds the readings of a ranger's sensors.
type Ranger struct {
	model    *Model
	sensors  []worldfile.Sensor
	fans     []*fan
	groups   []group
	aimed    []aimed     // by sensor; unused in a ring
	ranges   [][]float64 // by sensor, m
	returned [][]float64 // by sensor: the ranger_return of what was hit, 0 for nothing
	taken    bool
	random   *rand.Rand
}

func newRanger(m *Model) *Ranger {
	r := &Ranger{model: m, sensors: m.spec.Ranger.Sensors, random: m.random()}
	for i := range r.sensors {
		r.fans = append(r.fans, m.world.fanOf(r.sensors[i].Samples, r.sensors[i].FOV))
	}
	for len(r.ranges) < len(r.sensors) {
		first := len(r.ranges)
		if n := ringSize(r.sensors[first:]); n >= minRing {
			r.addRing(first, n)
		} else {
			r.addScanner(first)
		}
	}
	return r
}

// group is sensors whose rays are cast together: a ring, or one sensor with all its samples.
type group struct {
	first int   // sensor
	ring  *ring // nil: only that sensor
}

// addScanner makes sensor i a group by itself.
func (r *Ranger) addScanner(i int) {
	n := r.sensors[i].Samples
	r.groups = append(r.groups, group{first: i})
	r.aimed = append(r.aimed, newAimed(n))
	r.ranges = append(r.ranges, make([]float64, n, n+lanes))
	r.returned = append(r.returned, make([]float64, n, n+lanes))
}

// addRing makes a ring of n sensors.
func (r *Ranger) addRing(first, n int) {
	g := newRing(r.sensors[first:first+n], r.fans[first])
	r.groups = append(r.groups, group{first: first, ring: g})
	for i := range n {
		r.aimed = append(r.aimed, aimed{})
		r.ranges = append(r.ranges, g.ranges[i:i+1:i+1])
		r.returned = append(r.returned, g.returned[i:i+1:i+1])
	}
}

// aimed is the directions of a sensor's last scan.
type aimed struct {
	first    float64   // rad; NaN: there are none to use again
	sin, cos []float64 // with room for a bundle more
}

func newAimed(rays int) aimed {
	return aimed{first: math.NaN(), sin: make([]float64, rays+lanes), cos: make([]float64, rays+lanes)}
}

// Sensors are the ranger's sensors: one with many samples is a scanner, many
// with one are a sonar ring. The slice must not be changed.
func (r *Ranger) Sensors() []worldfile.Sensor { return r.sensors }

// Taken reports whether there has been a reading since the start.
func (r *Ranger) Taken() bool { return r.taken }

// Ranges returns the last reading of a sensor, m, the rightmost sample first.
// Nothing hit reads as the sensor's greatest range. The slice is written anew
// by the next update.
func (r *Ranger) Ranges(sensor int) []float64 { return r.ranges[sensor] }

// Intensities returns the reflectances that belong to Ranges.
func (r *Ranger) Intensities(sensor int) []float64 { return r.returned[sensor] }

// Bearings returns the directions of a sensor's samples in its own frame, rad.
// The slice must not be changed.
func (r *Ranger) Bearings(sensor int) []float64 { return r.fans[sensor].bearings }

// Place returns a sensor's pose in the world: its rays start there.
func (r *Ranger) Place(sensor int) Pose {
	s := &r.sensors[sensor]
	p := r.model.global.Add(r.model.spec.Origin).Add(s.Pose)
	p.Z += s.Size.Z / 2
	return p
}

// prepare does the part of update that writes to the grid, and returns the number of rays.
func (r *Ranger) prepare() (rays int) {
	c := &r.model.world.caster
	for _, g := range r.groups {
		var n int
		if g.ring != nil {
			n = len(g.ring.mounts)
			g.ring.begin(c, r.model)
		} else {
			n = len(r.ranges[g.first])
			r.begin(c, g.first)
		}
		rays += n
		if bundled(n) {
			c.prepare()
		}
	}
	return rays
}

// begin sets where the rays of a sensor start, and returns the pose of the first.
func (r *Ranger) begin(c *caster, i int) Pose {
	s := &r.sensors[i]
	first := s.Pose
	first.A += r.fans[i].bearings[0]
	first.Z = rayHeight(s)
	at := r.model.global.Add(r.model.spec.Origin).Add(first)
	c.begin(at, s.MaxRange, r.model.root.index, nil)
	return at
}

// update takes a reading of all sensors, after prepare.
func (r *Ranger) update(c *caster) {
	r.taken = true
	for _, g := range r.groups {
		if g.ring == nil {
			r.measure(c, g.first)
			continue
		}
		g.ring.measure(c, r.model)
		if !g.ring.isRaw {
			for i := range g.ring.mounts {
				r.distort(g.first + i)
			}
		}
	}
}

// measure takes a sensor's reading.
func (r *Ranger) measure(c *caster, i int) {
	ranges, returned := r.ranges[i], r.returned[i]
	if len(ranges) == 0 {
		return
	}
	r.aim(c, i, len(ranges))
	if !c.together(r.model.root, ranges, returned) {
		c.singly(ranges, returned)
	}
	r.distort(i)
}

// distort applies a sensor's noise and least range to its reading.
func (r *Ranger) distort(i int) {
	s := &r.sensors[i]
	ranges := r.ranges[i]
	if s.NoiseConst != 0 || s.NoiseProp != 0 {
		r.disturb(s, ranges)
	}
	if s.Clip {
		for j, v := range ranges {
			ranges[j] = math.Max(v, s.MinRange)
		}
	}
}

// aim sets where the n rays of a sensor start, and their directions. Stage keeps
// the direction as a float32 between samples, and so do we: over a wide fan that
// makes micrometres.
func (r *Ranger) aim(c *caster, i, n int) {
	s, f, at := &r.sensors[i], r.fans[i], r.begin(c, i)
	c.open()
	to := &r.aimed[i]
	if c.sin, c.cos = to.sin, to.cos; to.first == at.A {
		return // it drives straight on
	}
	if to.first = at.A; s.NoiseAngular != 0 {
		to.first = math.NaN()
	}
	sin, cos := math.Sincos(at.A)
	direction := at.A
	for j := range n {
		exact := float32(direction)
		raySin, rayCos := f.turn(j, sin, cos, float64(exact)-at.A)
		if s.NoiseAngular != 0 {
			raySin, rayCos = aim(float64(float32(direction + f.step*s.NoiseAngular*r.uniform()*0.5)))
		} else if isAlongAxis(raySin, rayCos) {
			raySin, rayCos = aim(float64(exact))
		}
		to.sin[j], to.cos[j] = raySin, rayCos
		direction = float64(exact) + f.step
	}
}

// isAlongAxis reports whether a direction is so near an axis that its last bit makes a cell.
func isAlongAxis(sin, cos float64) bool { return math.Abs(sin*cos) < 1e-5 }

// disturb adds noise to what was hit: const is a variance, and nothing is
// clipped, as in Stage.
func (r *Ranger) disturb(s *worldfile.Sensor, ranges []float64) {
	deviation := math.Sqrt(math.Abs(s.NoiseConst))
	for i, v := range ranges {
		if v < s.MaxRange {
			ranges[i] = v + v*s.NoiseProp*r.uniform() + deviation*r.random.NormFloat64()
		}
	}
}

// uniform returns one of a thousand numbers from -1 on below 1, as Stage does.
func (r *Ranger) uniform() float64 { return float64(r.random.IntN(1000))/500 - 1 }

// fan is what sensors of as many samples over as wide a field have in common.
type fan struct {
	step     float64   // between samples, rad; for a single one the whole field
	bearings []float64 // of the samples, in the sensor's frame, rad
	sin, cos []float64 // of the angle from the first sample
}

// fanKey says which sensors share a fan.
type fanKey struct {
	samples int
	fov     float64
}

// fanOf returns the fan for sensors of that kind.
func (w *World) fanOf(samples int, fov float64) *fan {
	key := fanKey{samples, fov}
	f := w.fans[key]
	if f == nil {
		f = newFan(samples, fov)
		w.fans[key] = f
	}
	return f
}

func newFan(samples int, fov float64) *fan {
	f := &fan{step: fov / float64(max(samples-1, 1))}
	first := 0.0
	if samples > 1 {
		first = -fov / 2
	}
	for i := range samples {
		turn := float64(i) * f.step
		sin, cos := math.Sincos(turn)
		f.bearings, f.sin, f.cos = append(f.bearings, first+turn), append(f.sin, sin), append(f.cos, cos)
	}
	return f
}

// turn returns the sine and cosine of a direction that is nearly that of a
// sample: sin and cos are those of the first, and angle is from there. What it
// is off by rounding is small enough for two terms, and this costs a quarter of
// what aim does.
func (f *fan) turn(sample int, sin, cos, angle float64) (float64, float64) {
	s, c := f.sin[sample], f.cos[sample]
	s, c = sin*c+cos*s, cos*c-sin*s
	off := angle - float64(sample)*f.step
	half := off * off / 2
	return s + off*c - half*s, c - off*s - half*c
}
