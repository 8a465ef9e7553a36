package rosmsg

import (
	"maps"

	"callboard/player"
	"callboard/player/iface"
)

// Converter makes one pass over the messages of a bag.
type Converter struct {
	layout  *Layout
	want    func(*player.Device, uint8) bool
	frames  forest
	devices map[*Topic]*device
	bases   map[*robot]string
	version int // changes with frames and bases
}

type device struct {
	current *player.Device
	mount   transform
	clock   topicClock
	// The inputs of the latest description, which holds until one of them changes.
	version  int
	frame    string
	minRange float32
	// The latest reading of a position that comes from tf, and its time in s.
	previous *iface.Position2DData
	time     float64
}

// NewConverter starts a pass. Readings that want refuses have no payload.
func (l *Layout) NewConverter(want func(d *player.Device, subtype uint8) bool) *Converter {
	c := &Converter{layout: l, want: want, version: 1, frames: maps.Clone(l.frames), devices: map[*Topic]*device{}, bases: map[*robot]string{}}
	for _, r := range l.robots {
		c.bases[r] = r.base
		clock := clockOf(r)
		for _, t := range r.topics {
			d := &device{current: t.Device, clock: topicClock{robot: clock, unusable: t.sample.repeats}}
			c.devices[t] = d
			c.describe(t, d, &t.sample.first)
		}
	}
	return c
}

// Devices returns the devices of all robots, as they are now.
func (c *Converter) Devices() (all []*player.Device) {
	for _, r := range c.layout.robots {
		for _, t := range r.topics {
			all = append(all, c.devices[t].current)
		}
	}
	return all
}

// Convert appends the readings of a message, received at a time in ns, from a
// topic used for Readings or Transforms. Payloads are not reused. A reading has
// a new Device whenever the mount, minimum range or correction has changed.
func (c *Converter) Convert(out []player.Reading, t *Topic, received int64, data []byte) ([]player.Reading, error) {
	w := newWire(data, t.Encoding)
	if t.Use == Transforms {
		return c.transforms(out, t, received, &w)
	}
	d := c.devices[t]
	m := w.sensor(t, t.interf != player.InterfaceLaser || c.want(d.current, iface.DataLaserScan))
	if w.err != nil {
		return out, w.err
	}
	return append(out, c.reading(t, d, &m, received)), nil
}

func (c *Converter) reading(t *Topic, d *device, m *message, received int64) player.Reading {
	c.describe(t, d, m)
	r := player.Reading{Device: d.current, Subtype: m.subtype, Time: d.clock.time(m.stamp, received)}
	if c.want(r.Device, r.Subtype) {
		r.Payload = m.payload
	}
	return r
}

// transforms applies a tf message, and appends the positions derived from it.
func (c *Converter) transforms(out []player.Reading, t *Topic, received int64, w *wire) ([]player.Reading, error) {
	again, moved := *w, false
	w.transforms(t, c.frames, func(child frame, e edge, _ int64) {
		if c.frames[child] != e {
			c.version++
		}
		c.frames[child], moved = e, moved || c.layout.derived[child] != nil
	})
	if !moved {
		return out, w.err
	}
	// A second pass, because the correction may come later in the same message.
	again.transforms(t, c.frames, func(child frame, e edge, stamp int64) {
		position := c.layout.derived[child]
		if position == nil {
			return
		}
		d, p := c.devices[position], &iface.Position2DData{Pos: pose2D(e.pose.planar())}
		r := c.reading(position, d, &message{stamp: stamp, frame: []byte(e.parent), subtype: iface.DataPosition2DState, payload: p}, received)
		if dt := r.Time - d.time; d.previous != nil && dt > 0 {
			step := planar(d.previous.Pos).Inverse().Apply(planar(p.Pos))
			p.Vel = iface.Pose2D{Px: step.X / dt, Py: step.Y / dt, Pa: step.Yaw / dt}
		} else if d.previous != nil {
			p.Vel = d.previous.Vel
		}
		d.previous, d.time, out = p, r.Time, append(out, r)
	})
	return out, w.err
}

func planar(p iface.Pose2D) player.Transform { return player.Transform{X: p.Px, Y: p.Py, Yaw: p.Pa} }

// describe updates a device with what a message and tf say about it.
func (c *Converter) describe(t *Topic, d *device, m *message) {
	if d.version == c.version && d.frame == string(m.frame) && d.minRange == m.minRange {
		return
	}
	if m != &t.sample.first { // the preview lacks the payload
		d.version, d.frame, d.minRange = c.version, string(m.frame), m.minRange
	}
	next := *d.current
	a := &next.Annotation
	switch t.interf {
	case player.InterfacePosition2D:
		if c.bases[t.robot] == "" {
			c.bases[t.robot] = string(m.child)
			c.version++
		}
		if correction, ok := c.correction(t, m); ok {
			a.Source, a.Correction = player.SourceLocalize, correction
		}
	case player.InterfaceLaser:
		a.HasMinRange, a.MinRange = false, 0
		if m.minRange > 0 && finite(m.minRange) {
			a.HasMinRange, a.MinRange = true, float64(m.minRange)
		}
		if mount := c.mount(t, m); mount != d.mount {
			d.mount, a.HasMount, a.Mount = mount, true, mount.pose()
			next.Geometry = &player.Geometry{Pose: a.Mount}
		}
	case player.InterfaceSonar:
		if mount := c.mount(t, m); mount != d.mount {
			d.mount, next.Geometry = mount, &player.Geometry{Elements: []player.Pose{mount.pose()}}
		}
	}
	if next != *d.current {
		d.current = new(next)
	}
}

// mount returns the pose of a sensor on its robot, or the identity if tf lacks it.
func (c *Converter) mount(t *Topic, m *message) transform {
	if len(c.frames) == 0 {
		return identity
	}
	sensor := frame{t.tree, string(m.frame)}
	mount, found := c.frames.lookup(sensor, c.bases[t.robot])
	if !found {
		mount, _ = c.frames.lookup(sensor, c.frames.highest(sensor, isBase))
	}
	return mount
}

// correction returns the pose of an odometry message's frame in the world.
func (c *Converter) correction(t *Topic, m *message) (player.Transform, bool) {
	if correction, found := c.frames.inWorld(frame{t.tree, string(m.frame)}); found {
		return correction, true
	}
	// Some localizers publish the base's pose in the map directly.
	world, found := c.frames.inWorld(frame{t.tree, string(m.child)})
	if p, ok := m.payload.(*iface.Position2DData); ok && found {
		correction := player.Correction(world, planar(p.Pos))
		return correction, correction.Finite()
	}
	return player.Transform{}, false
}
