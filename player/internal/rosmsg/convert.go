package rosmsg

import (
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// A reading waits tfWindow for later transforms, or until maxAhead bytes follow it.
const (
	maxAhead    = 16 << 20
	messageCost = 256 // bytes that a waiting message needs besides its data
)

// Reading is a converted message.
type Reading struct {
	player.Reading
	Received int64 // ns
}

// Converter makes one pass over the messages of a bag.
type Converter struct {
	layout    *Layout
	want      func(*player.Device, uint8) bool
	histories map[frame]*history // of the edges that some device depends on
	waits     bool               // some of those edges change
	devices   map[*Topic]*device
	queue     []waiting
	read      int64 // bytes so far
}

// waiting is a message whose transforms may still be to come.
type waiting struct {
	topic *Topic
	message
	mount          chain
	received, read int64
}

type device struct {
	current   *player.Device
	mount     transform
	mounts    map[string]chain // by frame
	placement *placement       // of a position
	clock     topicClock
	// The latest reading of a position that comes from tf, and its time in s.
	previous    *iface.Position2DData
	time        float64
	hasVelocity bool
}

// NewConverter starts a pass. Readings that want refuses have no payload.
func (l *Layout) NewConverter(want func(d *player.Device, subtype uint8) bool) *Converter {
	c := &Converter{layout: l, want: want, histories: map[frame]*history{}, devices: map[*Topic]*device{}}
	for _, r := range l.robots {
		clock := clockOf(r)
		for _, t := range r.topics {
			d := &device{current: t.Device, mounts: map[string]chain{}, clock: topicClock{robot: clock, unusable: t.sample.repeats}}
			c.devices[t] = d
			switch t.interf {
			case player.InterfacePosition2D:
				d.placement, d.current = c.newPlacement(t), new(*t.Device)
				d.current.Annotation.Source = d.placement.source
			case player.InterfaceLaser, player.InterfaceSonar:
				for _, name := range t.frames {
					d.mounts[name] = c.chain(l.mountRoute(t, name))
				}
			}
			first := waiting{topic: t, message: t.sample.first, mount: d.mounts[t.frame()]}
			d.describe(&first, moment{first.stamp, t.sample.received})
		}
	}
	return c
}

func (c *Converter) history(f frame) *history {
	if c.histories[f] == nil {
		e := c.layout.frames[f]
		c.histories[f], c.waits = newHistory(e), c.waits || !e.static
	}
	return c.histories[f]
}

func (c *Converter) chain(r route) chain {
	out := chain{found: r.found}
	for _, f := range r.up {
		out.up = append(out.up, c.history(f))
	}
	for _, f := range r.down {
		out.down = append(out.down, c.history(f))
	}
	return out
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

// Convert takes a message, received at a time in ns, from a topic used for
// Readings or Transforms. It appends the readings that wait for no more
// transforms, in their order of arrival. Payloads are not reused. A reading has
// a new Device whenever the mount, minimum range or correction has changed.
func (c *Converter) Convert(out []Reading, t *Topic, received int64, data []byte) ([]Reading, error) {
	w := newWire(data, t.Encoding)
	c.read += int64(len(data)) + messageCost
	if t.Use == Transforms {
		c.transforms(t, received, &w)
	} else {
		c.sensor(t, received, &w)
	}
	if w.Err() != nil {
		return out, w.Err()
	}
	for len(c.queue) > 0 && (!c.waits || received-c.queue[0].received > tfWindow || c.read-c.queue[0].read > maxAhead) {
		out = append(out, c.release())
	}
	return out, nil
}

// Flush appends the readings that still wait at the end of the bag.
func (c *Converter) Flush(out []Reading) []Reading {
	for out = slices.Grow(out, len(c.queue)); len(c.queue) > 0; {
		out = append(out, c.release())
	}
	return out
}

func (c *Converter) sensor(t *Topic, received int64, w *wire) {
	d := c.devices[t]
	m := w.sensor(t, t.interf != player.InterfaceLaser || c.want(d.current, iface.DataLaserScan))
	if w.Err() == nil {
		mount := d.mounts[string(m.frame)]
		m.frame, m.child = nil, nil // they point into the message
		c.queue = append(c.queue, waiting{t, m, mount, received, c.read})
	}
}

// transforms stores a tf message, and queues the positions derived from it.
func (c *Converter) transforms(t *Topic, received int64, w *wire) {
	horizon := received - tfWindow
	if len(c.queue) > 0 {
		horizon = c.queue[0].received - tfWindow
	}
	checked := *w
	if checked.transforms(t, received, func(frame, string, stamped) {}); checked.Err() != nil {
		w.Fail("%w", checked.Err())
		return
	}
	w.transforms(t, received, func(child frame, parent string, s stamped) {
		e := c.layout.frames[child]
		if e == nil && len(c.layout.frames) >= maxFrames {
			w.Fail("tf has more than %d frames", maxFrames)
		}
		if e == nil || e.parent != parent {
			return
		}
		if h := c.histories[child]; h != nil {
			h.add(s, horizon)
		}
		if position := c.layout.derived[child]; position != nil {
			m := message{stamp: s.stamp, tilt: tiltOf(s.pose), subtype: iface.DataPosition2DState, payload: &iface.Position2DData{Pos: pose2D(s.pose.planar())}}
			c.queue = append(c.queue, waiting{topic: position, message: m, received: received, read: c.read})
		}
	})
}

// release returns the oldest waiting reading.
func (c *Converter) release() Reading {
	m := c.queue[0]
	c.queue[0], c.queue = waiting{}, c.queue[1:]
	d := c.devices[m.topic]
	time := d.clock.time(m.stamp, m.received)
	if m.topic.Use != Readings {
		d.differentiate(m.payload.(*iface.Position2DData), time)
	}
	d.describe(&m, moment{d.clock.last, m.received})
	r := player.Reading{Device: d.current, Subtype: m.subtype, Time: time}
	if c.want(r.Device, r.Subtype) {
		r.Payload = m.payload
	}
	return Reading{r, m.received}
}

// differentiate sets the velocity of a position that comes from tf.
func (d *device) differentiate(p *iface.Position2DData, time float64) {
	if dt := time - d.time; d.previous != nil && dt > 0 {
		d.hasVelocity = true
		step := planar(d.previous.Pos).Inverse().Apply(planar(p.Pos))
		p.Vel = iface.Pose2D{Px: step.X / dt, Py: step.Y / dt, Pa: step.Yaw / dt}
	} else if d.previous != nil {
		p.Vel = d.previous.Vel
	}
	d.previous, d.time = new(*p), time
}

func planar(p iface.Pose2D) player.Transform { return player.Transform{X: p.Px, Y: p.Py, Yaw: p.Pa} }

// describe updates a device with what a message and tf say about it.
func (d *device) describe(m *waiting, at moment) {
	next := *d.current
	a := &next.Annotation
	switch m.topic.interf {
	case player.InterfacePosition2D:
		d.describeMotion(a, m)
		if p, ok := m.payload.(*iface.Position2DData); ok {
			d.placement.annotate(a, planar(p.Pos), at)
		}
	case player.InterfaceLaser:
		a.HasMinRange, a.MinRange = false, 0
		if m.minRange > 0 && finite(m.minRange) {
			a.HasMinRange, a.MinRange = true, float64(m.minRange)
		}
		if d.remount(m.mount, at) {
			a.HasMount, a.Mount = true, d.mount.pose()
			next.Geometry = &player.Geometry{Pose: a.Mount}
		}
	case player.InterfaceGPS:
		a.Unreported = player.UnreportedSatellites
	case player.InterfaceSonar:
		a.Unreported = 0
		if m.invalid {
			a.Unreported = player.UnreportedRanges
		}
		if d.remount(m.mount, at) {
			next.Geometry = &player.Geometry{Elements: []player.Pose{d.mount.pose()}}
		}
	}
	if next != *d.current {
		d.current = new(next)
	}
}

// describeMotion notes how a position's message differs from Player's position2d.
func (d *device) describeMotion(a *player.Annotation, m *waiting) {
	a.Unreported = player.UnreportedStall
	if m.topic.Use != Readings { // it comes from tf
		a.Unreported |= player.UnreportedTiltRates
		if !d.hasVelocity {
			a.Unreported |= player.UnreportedVelocity
		}
	}
	t := m.tilt
	a.HasTilt = finite(t.Z + t.Roll + t.Pitch + t.VZ + t.VRoll + t.VPitch)
	a.Tilt = player.Tilt{}
	if a.HasTilt && t != a.Tilt { // which leaves out negative zeros
		a.Tilt = t
	}
}

// remount looks up the mount, which is the identity if tf lacks it, and reports
// whether it has changed.
func (d *device) remount(c chain, at moment) bool {
	old := d.mount
	d.mount, _ = c.at(at)
	return d.mount != old
}
