package robots

import (
	"errors"
	"slices"
	"time"

	"callboard/bridge/robots/layout"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// maxPublishedDevices bounds the published devices of one robot.
const maxPublishedDevices = 16

var errNoPublisher = errors.New("its publishers have disconnected")

// locked calls do with a robot's testing lock held.
func (r *Robots) locked(name string, do func(*robot) error) error {
	one := r.find(name)
	if one == nil {
		return fail(protocol.Unavailable, "%s is no longer at this broker", name)
	}
	one.session.testing.Lock()
	defer one.session.testing.Unlock()
	if r.find(name) != one {
		return fail(protocol.Unavailable, "%s is no longer at this broker", name)
	}
	one.session.decoded = time.Now()
	return do(one)
}

// OpenPublished brings up the device of a reading. It reports whether the device is new,
// so that subscriptions may still be on their way to it.
func (r *Robots) OpenPublished(name string, x *published.Reading) (added bool, err error) {
	err = r.locked(name, func(one *robot) error {
		if err := one.checkWorld(x.World); err != nil {
			return err
		}
		if one.publishedDevice(x.Addr()) != nil {
			return nil
		}
		if err := one.admit(x.Addr()); err != nil {
			return err
		}
		one.inputFor(x.Addr())
		if added = !one.lacksServer() && !one.hasStopped(); added {
			one.openPublished(&shadow.Published{Addr: x.Addr(), Bearings: x.Bearings})
		}
		return nil
	})
	return added, err
}

// openPublished adds a device, and brings a published robot up.
func (r *robot) openPublished(x *shadow.Published) {
	if !r.isUp() {
		r.session.resetDevices(true)
		r.begin(nil)
		r.postState()
	}
	r.testPublished(x, nil)
	r.post()
	r.expectPublished()
}

// lacksServer reports whether the robot has a Player server that is away.
func (r *robot) lacksServer() bool { return r.session.client != nil && !r.isUp() }

// hasStopped reports whether the robot's session ends, so that a reading could no longer latch it.
func (r *robot) hasStopped() bool {
	select {
	case <-r.session.ending:
		return true
	default:
		return r.session.owner.isStopping.Load()
	}
}

// admit returns why a robot cannot have a new published device.
func (r *robot) admit(a player.Addr) error {
	if err := checkPublishedCount(r.name, max(len(r.published), len(r.publishedInputs))); err != nil && r.findInput(a) == nil {
		return err
	}
	s := r.session
	if s.client == nil {
		return nil
	}
	if !r.isUp() && r.isNeededByLimit() {
		return nil
	}
	if !r.isUp() {
		return fail(protocol.Unavailable, "%s is away; its Player server must be connected", r.name)
	}
	listed, _ := s.client.Devices() // none, if it has just gone away
	if slices.ContainsFunc(listed, func(b player.Addr) bool { return layout.Bare(b) == a }) && (s.server.Robots == nil || s.robotOf(a) == r) {
		return servedByPlayer(r.name, a)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return checkPublishedIndex(r.name, r.served(), a)
}

// checkPublishedCount returns an error if a robot with so many published devices cannot have another.
func checkPublishedCount(robot string, count int) error {
	if count >= maxPublishedDevices {
		return fail(protocol.Overloaded, "%s has %d published devices, which is the limit", robot, count)
	}
	return nil
}

func servedByPlayer(robot string, a player.Addr) error {
	return fail(protocol.Conflict, "Player serves %s of %s; publish with another index", a, robot)
}

func takesNoCommands(robot string) error {
	return fail(protocol.NotFound, "%s has only published devices, which take no commands", robot)
}

// checkPublishedIndex returns an error if a published device would hide a served one.
func checkPublishedIndex(robot string, served []*player.Device, a player.Addr) error {
	for _, d := range served { // conditions prefer the lowest index of a kind
		if role(d) == role(&player.Device{Addr: a}) && d.Index >= a.Index {
			return fail(protocol.Conflict, "Player serves %s of %s; publish with an index above %d", d.Addr, robot, d.Index)
		}
	}
	return nil
}

// role returns the same interface for devices that conditions call by one name.
func role(d *player.Device) player.Interface {
	switch {
	case d.Interf == player.InterfacePosition3D:
		return player.InterfacePosition2D
	case d.Interf != player.InterfaceRanger:
		return d.Interf
	case d.Geometry != nil && len(d.Geometry.Elements) > 1:
		return player.InterfaceSonar
	}
	return player.InterfaceLaser
}

// served returns the devices that Player serves. r.mu is held.
func (r *robot) served() []*player.Device {
	return slices.DeleteFunc(slices.Clone(r.devices), func(d *player.Device) bool { return d.Annotation.Published })
}

func (r *robot) publishedDevice(a player.Addr) *player.Device {
	if i := slices.IndexFunc(r.published, func(d *player.Device) bool { return d.Addr == a }); i >= 0 {
		return r.published[i]
	}
	return nil
}

// Publish tests all of the readings, or none if it returns an error. Their devices must be
// open. post gets the matches instead of the sink, and must not block. Its piece is nil
// outside a pair.
func (r *Robots) Publish(name string, all []*published.Reading, post func([]*subscribe.Matched, *shadow.Piece)) error {
	payloads := make([]any, len(all))
	for i, x := range all {
		var err error
		if payloads[i], err = x.Payload(); err != nil {
			return fail(protocol.BadMessage, "a reading for %s: %v", name, err)
		}
	}
	return r.locked(name, func(one *robot) error {
		isClosed := func(x *published.Reading) bool { return one.publishedDevice(x.Addr()) == nil }
		needsNoDevice := one.lacksServer() && one.isNeededByLimit()
		if one.hasStopped() || !needsNoDevice && slices.ContainsFunc(all, isClosed) {
			return fail(protocol.Unavailable, "%s went away before the reading was tested", name)
		}
		one.session.stopwatch.start(one, &one.session.lane, one.session.decoded)
		defer one.session.stopwatch.stop()
		one.collects = true
		for i, x := range all {
			one.takePublished(x, payloads[i])
		}
		var piece *shadow.Piece
		if one.trail != nil {
			piece = one.trail.Post(nil)
		}
		post(one.matched, piece)
		one.matched, one.collects = nil, false
		return nil
	})
}

// takePublished tests a reading. A late one leaves a watched device silent. If it changes a field,
// it counts for an instant all the same, because a late press must still latch.
func (r *robot) takePublished(x *published.Reading, payload any) {
	s := r.session
	in := r.inputFor(x.Addr())
	isLate := x.Delay > published.MaxLag && in.isWatched()
	m := shadow.Message{Subtype: published.Subtype, Time: in.nextStamp(r.timeOf(x), isLate), Body: x.Body}
	tested := &shadow.Published{Robot: r.name, Addr: x.Addr(), Bearings: x.Bearings, Messages: []shadow.Message{m}}
	tested.Silent = isLate && !in.changesField(payload)
	if in.readings == 0 {
		in.firstAt = float64(s.owner.config.Clock.Micro()) / 1e6
	}
	in.readings++
	in.liveness = published.Alive
	in.latest, _ = payload.(*iface.CustomData)
	if r.lacksServer() {
		device := describePublished(tested, nil, r.settings())
		r.testWhileAway(in, player.Reading{Device: device, Subtype: m.Subtype, Time: s.now(), Payload: payload, Body: m.Body})
		return
	}
	now := s.decoded
	if tested.Silent {
		s.decoded = now.Add(-x.Delay)
	}
	r.lateChange.isBeingTested = isLate && !tested.Silent
	r.testPublished(tested, payload)
	r.lateChange.isBeingTested = false
	s.decoded = now
	r.reviewMembership(in, r.matching)
	if isLate && !tested.Silent {
		m.Time = in.nextStamp(m.Time, true)
		s.decoded = now.Add(-x.Delay)
		r.testPublished(&shadow.Published{Addr: x.Addr(), Bearings: x.Bearings, Silent: true, Messages: []shadow.Message{m}, IsRepeated: true}, payload)
		s.decoded = now
		r.endLateChange()
	}
}

func (r *robot) changePublishedDevice(d *player.Device) {
	r.clips.Known(d)
	r.core.Known(d)
	if r.delayed {
		r.matching.Changed(d)
	}
	r.past.add(entry{at: time.Now(), device: d, silent: true})
}

// TickRoom returns nil unless a published robot is far ahead of its world's ticks. The channel
// is closed when that may have changed.
func (r *Robots) TickRoom(name string) <-chan struct{} {
	one := r.find(name)
	if one == nil || one.session.client != nil {
		return nil
	}
	return r.comparing.hub.Room(one.session.server.World, one.session.poseTime.Load())
}

func (r *robot) timeOf(x *published.Reading) float64 {
	switch {
	case x.Time != nil:
		return *x.Time
	case r.hasTime:
		return finite(r.playerTime)
	}
	return r.session.now()
}

// testPublished updates a device, and tests its one message unless payload is nil.
func (r *robot) testPublished(x *shadow.Published, payload any) {
	x.Robot, x.World = r.name, r.session.server.World
	old := r.publishedDevice(x.Addr)
	d := r.listPublished(x)
	if d != old {
		r.changePublishedDevice(d)
	}
	if payload != nil {
		m := &x.Messages[0]
		r.countReading(d.Addr, m.Subtype, m.Time)
		r.session.owner.fields.note(payload)
		r.past.add(entry{at: time.Now(), device: d, subtype: m.Subtype, time: m.Time, body: m.Body})
		reading := player.Reading{Device: d, Subtype: m.Subtype, Time: m.Time, Payload: payload, Body: m.Body}
		r.matching.SetRepeating(x.IsRepeated)
		r.test(reading)
		r.matching.SetRepeating(false)
	}
	if r.trail != nil {
		x.Version = r.matching.Version()
		r.trail.Published(x)
	}
}

// listPublished adds or updates a device in the robot's state, and reports that to the sink.
func (r *robot) listPublished(x *shadow.Published) *player.Device {
	old := r.publishedDevice(x.Addr)
	d := describePublished(x, old, r.settings())
	if d == old {
		return d
	}
	r.published = append(slices.DeleteFunc(r.published, func(p *player.Device) bool { return p == old }), d)
	if r.isUp() {
		r.learned(d)
	} else {
		r.up([]*player.Device{d})
	}
	r.noteSilence(d)
	r.updatePublishedPace()
	return d
}

// KeepPublished makes a robot's published devices away, except those listed. A published
// robot is away when none is left.
func (r *Robots) KeepPublished(name string, devices []string) {
	alive := map[string]published.Liveness{}
	for _, device := range devices {
		alive[device] = published.Alive
	}
	r.Publishers().SetLiveness(name, alive)
}

// unpublish makes a published robot away.
func (r *robot) unpublish() {
	if !r.isUp() {
		return
	}
	r.session.resetDevices(false)
	r.end()
	if r.trail != nil && !r.behind() { // the trail may be dropped next
		r.session.owner.config.Post(r.name, nil, r.session.decoded, r.trail.Post(nil))
	}
	r.away(errNoPublisher)
}
