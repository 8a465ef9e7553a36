package toplayer

import (
	"cmp"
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
	read      int64     // bytes so far
	received  int64     // ns, of the latest converted message
	accepted  int64     // ns, of the latest one that was readable
	flushed   []Reading // by accept, until Convert returns them

	poses      map[*Topic]*history
	followed   map[*Topic]*followed
	clocks     map[uint32]*robotClock // by port
	timing     topicClock             // of Layout.timing
	topicBytes int64                  // so far, for topic devices
}

// waiting is a message whose transforms may still be to come.
type waiting struct {
	topic       *Topic
	topicDevice *topicDevice // instead of topic
	topicBytes  int64
	message
	received, read int64
}

type device struct {
	current   *player.Device
	mount     transform
	mounting  chain      // from its frame to the base
	placement *placement // of a position
	clock     topicClock
	// The latest reading of a position that comes from tf, and its time in s.
	previous    *iface.Position2DData
	time        float64
	hasVelocity bool
	live        bool
}

// NewConverter starts a pass. Readings that want refuses have no payload.
func (l *Layout) NewConverter(want func(d *player.Device, subtype uint8) bool) *Converter {
	c := &Converter{layout: l, want: want, histories: map[frame]*history{}, devices: map[*Topic]*device{}}
	c.poses = map[*Topic]*history{}
	c.followed = map[*Topic]*followed{}
	c.clocks = map[uint32]*robotClock{}
	c.timing.robot = &robotClock{known: l.timing.topic != nil, offset: l.timing.offset}
	for _, r := range l.robots {
		clock := clockOf(r)
		if len(r.topics) == 0 {
			clock = c.timing.robot
		}
		c.clocks[r.port] = clock
		for _, t := range r.topics {
			d := &device{current: t.Device, clock: topicClock{robot: clock, unusable: t.sample.repeats}}
			d.live = l.live != nil
			c.devices[t] = d
			switch {
			case l.frameless:
			case t.interf == player.InterfacePosition2D:
				d.placement, d.current = c.newPlacement(t), new(*t.Device)
				d.current.Annotation.Source = d.placement.source
			case t.IsRanging() && t.frame() != "":
				d.mounting = c.chain(l.mountRoute(t, t.frame()))
			}
			first := waiting{topic: t, message: t.sample.first}
			d.describe(&first, moment{first.stamp, t.sample.received})
		}
	}
	return c
}

func (c *Converter) history(f frame) *history {
	if c.histories[f] == nil {
		e := c.layout.frames[f]
		c.histories[f], c.waits = c.newHistory(e), c.waits || !e.static
	}
	return c.histories[f]
}

func (c *Converter) newHistory(e *edge) *history {
	if c.layout.live != nil {
		return c.layout.live.history(e)
	}
	return newHistory(e)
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

// Convert takes a message, received at a time in ns, from a topic that is converted,
// followed or the clock. It appends the readings that wait for no more
// transforms, in their order of arrival. Payloads are not reused. A reading has
// a new Device whenever the mount, minimum range or correction has changed.
func (c *Converter) Convert(out []Reading, t *Topic, received int64, data []byte) ([]Reading, error) {
	if timing := c.layout.timing; t == timing.topic {
		stamp, _ := timing.messageType.View(data).Stamp()
		c.timing.time(stamp, received)
	}
	var err error
	if c.layout.Converts(t) {
		err = c.convert(t, received, data)
		out = append(out, c.flushed...)
		c.flushed = nil
	}
	if f := c.followed[t]; f != nil {
		err = cmp.Or(c.queueTopic(f, received, data), err)
	}
	if err != nil {
		return out, err
	}
	for len(c.queue) > 0 && c.isDue(&c.queue[0]) {
		out = append(out, c.release())
	}
	return out, nil
}

// accept takes the receive time of a readable message before it is used. At a reset of the
// recorder's clock, the waiting readings get the transforms from before it.
func (c *Converter) accept(received int64) {
	isReset := c.layout.live == nil && received < c.accepted-clockReset
	c.accepted = received
	if !isReset {
		return
	}
	c.flushed = c.Flush(c.flushed)
	for _, h := range c.histories {
		h.restart()
	}
	for _, h := range c.poses {
		h.restart()
	}
}

func (c *Converter) convert(t *Topic, received int64, data []byte) error {
	w := newWire(data, t.Encoding)
	c.read += int64(len(data)) + messageCost
	c.received = received
	if c.poses[t] != nil {
		if err := c.takePose(t, received, w); err != nil {
			return err
		}
	}
	switch t.Use {
	case Transforms:
		c.transforms(t, received, &w)
	case Readings:
		if sender := c.senderOf(t, &w); sender != nil {
			c.sensor(sender, received, &w)
		}
	}
	return w.Err()
}

func (c *Converter) enqueue(m waiting) {
	m.read = c.read
	m.topicBytes = c.topicBytes
	c.queue = append(c.queue, m)
}

// isDue reports whether the oldest waiting message waits for no more transforms.
func (c *Converter) isDue(m *waiting) bool {
	if !c.waits || m.topicDevice != nil || c.layout.live != nil {
		return true
	}
	return c.received-m.received > tfWindow || c.read-m.read > maxAhead || c.topicBytes-m.topicBytes > maxTopicBytes
}

// horizon returns the receive time before which superseded transforms can be forgotten.
func (c *Converter) horizon(received int64) int64 {
	if len(c.queue) > 0 {
		return c.queue[0].received - tfWindow
	}
	return received - tfWindow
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
	whole := true
	switch t.interf {
	case player.InterfaceLaser:
		whole = c.want(d.current, iface.DataLaserScan)
	case player.InterfacePosition2D:
		whole = !c.layout.frameless || c.want(d.current, iface.DataPosition2DState)
	case player.InterfaceIMU:
		whole = c.want(d.current, iface.DataIMUEuler) || c.want(d.current, iface.DataIMUCalib)
	case player.InterfacePower:
		whole = c.want(d.current, iface.DataPowerState)
	}
	m := w.sensor(t, whole)
	if w.Err() == nil {
		c.accept(received)
		m.frame, m.child = nil, nil // they point into the message
		c.enqueue(waiting{topic: t, message: m, received: received})
	}
}

// transforms stores a tf message, and queues the positions derived from it.
func (c *Converter) transforms(t *Topic, received int64, w *wire) {
	checked := *w
	if checked.transforms(t, received, nil, func(frame, string, stamped) {}); checked.Err() != nil {
		w.Fail("%w", checked.Err())
		return
	}
	c.accept(received)
	horizon := c.horizon(received)
	w.transforms(t, received, nil, func(child frame, parent string, s stamped) {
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
			c.queuePosition(position, s)
		}
	})
}

// release returns the oldest waiting reading.
func (c *Converter) release() Reading {
	m := c.queue[0]
	c.queue[0] = waiting{}
	if len(c.queue) == 1 {
		c.queue = c.queue[:0] // keeps the memory
	} else {
		c.queue = c.queue[1:]
	}
	if m.topicDevice != nil {
		return c.releaseTopic(&m)
	}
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
		if p, ok := m.payload.(*iface.Position2DData); ok && d.placement != nil {
			d.placement.annotate(a, planar(p.Pos), at)
		}
	case player.InterfaceLaser:
		a.HasMinRange, a.MinRange = false, 0
		if m.minRange > 0 && finite(m.minRange) {
			a.HasMinRange, a.MinRange = true, float64(m.minRange)
		}
		if d.remount(d.mounting, at) {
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
		if d.remount(d.mounting, at) {
			next.Geometry = &player.Geometry{Elements: []player.Pose{d.mount.pose()}}
		}
	}
	if d.live && (next.Interf == player.InterfaceLaser || next.Interf == player.InterfaceSonar) {
		d.describeLiveMount(&next, d.mounting)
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
