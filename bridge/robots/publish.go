package robots

import (
	"errors"
	"slices"
	"time"

	"callboard/bridge/internal/layout"
	"callboard/bridge/internal/published"
	"callboard/bridge/shadow"
	"callboard/player"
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
		added = true
		if !one.isUp() {
			one.session.resetDevices(true)
			one.begin(nil)
			one.postState()
		}
		one.testPublished(&shadow.Published{Addr: x.Addr(), Bearings: x.Bearings}, nil)
		one.post()
		return nil
	})
	return added, err
}

// admit returns why a robot cannot have a new published device.
func (r *robot) admit(a player.Addr) error {
	if err := checkPublishedCount(r.name, len(r.published)); err != nil {
		return err
	}
	s := r.session
	if s.client == nil {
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
		if slices.ContainsFunc(all, func(x *published.Reading) bool { return one.publishedDevice(x.Addr()) == nil }) {
			return fail(protocol.Unavailable, "%s went away before the reading was tested", name)
		}
		one.session.stopwatch.start(one, &one.session.lane, one.session.decoded)
		defer one.session.stopwatch.stop()
		one.collects = true
		for i, x := range all {
			m := shadow.Message{Subtype: published.Subtype, Time: one.timeOf(x), Body: x.Body}
			one.testPublished(&shadow.Published{Addr: x.Addr(), Bearings: x.Bearings, Messages: []shadow.Message{m}}, payloads[i])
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
		r.clips.Known(d)
		r.core.Known(d)
		if r.delayed {
			r.matching.Changed(d)
		}
		r.past.add(entry{at: r.session.decoded, device: d, silent: true})
	}
	if payload != nil {
		m := &x.Messages[0]
		r.countReading(d.Addr, m.Subtype, m.Time)
		r.session.owner.fields.note(payload)
		r.past.add(entry{at: r.session.decoded, device: d, subtype: m.Subtype, time: m.Time, body: m.Body})
		reading := player.Reading{Device: d, Subtype: m.Subtype, Time: m.Time, Payload: payload, Body: m.Body}
		r.test(reading)
	}
	if r.trail != nil {
		x.Version = r.matching.Version()
		r.trail.Published(x)
	}
}

// listPublished adds or updates a device in the robot's state, and reports that to the sink.
func (r *robot) listPublished(x *shadow.Published) *player.Device {
	old := r.publishedDevice(x.Addr)
	d := x.Device(old)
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
	_ = r.locked(name, func(one *robot) error { // a robot that was removed is away already
		if one.session.client == nil && len(devices) == 0 {
			if one.isUp() {
				one.session.depart()
			}
			one.unpublish()
			return nil
		}
		for _, d := range slices.Clone(one.published) {
			if !d.Annotation.Silent && !slices.Contains(devices, d.Addr.String()) {
				one.testPublished(&shadow.Published{Addr: d.Addr, Silent: true}, nil)
				one.post()
			}
		}
		return nil
	})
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
