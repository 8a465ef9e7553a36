package robots

import (
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/subscribe"
	"callboard/subscribe/proximity"
)

// Publishers takes what a broker knows of the programs that publish for its robots. It is safe for
// concurrent use. Its methods ignore a robot that has been removed.
type Publishers struct{ robots *Robots }

// Publishers returns the part of the robots that depends on publishers.
func (r *Robots) Publishers() Publishers { return Publishers{r} }

func (p Publishers) with(name string, do func(*robot)) {
	_ = p.robots.locked(name, func(one *robot) error {
		do(one)
		return nil
	})
}

func (p Publishers) settingsOf(robot string) config.Robot {
	if settings := p.robots.config.Settings; settings != nil {
		return settings(robot)
	}
	return config.Robot{}
}

// IsDeclared reports whether the settings say that a robot is published.
func (p Publishers) IsDeclared(robot string) bool { return p.settingsOf(robot).Published }

// LimitsByPoseOf reports whether a limit or latch of this broker compares poses with a robot's.
func (p Publishers) LimitsByPoseOf(robot string) bool {
	return p.robots.rulebook.Load().limitsByPoseOf(robot)
}

// WorldOf returns a robot's configured world.
func (p Publishers) WorldOf(name string) string {
	if one := p.robots.find(name); one != nil {
		return one.session.server.World
	}
	return ""
}

// Watch says that a limit or latch reads a device, although the robot cannot tell that by itself.
func (p Publishers) Watch(name string, device published.Device, isMember bool) {
	p.with(name, func(one *robot) {
		in := one.inputFor(device.Addr())
		in.wasRead = true
		in.isMember = in.isMember || isMember
		one.expectPublished()
		if !isMember || one.isUp() {
			return
		}
		if isPosition(device.Addr()) {
			one.matching.ExpectPose(true)
			one.session.report(proximity.Report{Robot: name, Kind: proximity.Gone})
		}
		one.session.report(proximity.Report{Robot: name, Kind: proximity.Valued, Values: &proximity.Values{Away: true}})
	})
}

// SetLiveness takes the states of all devices of a robot that have a publisher's session, by name.
func (p Publishers) SetLiveness(name string, devices map[string]published.Liveness) {
	p.with(name, func(one *robot) { one.setLiveness(devices) })
}

func (r *robot) setLiveness(devices map[string]published.Liveness) {
	r.publishedInputs = slices.DeleteFunc(r.publishedInputs, func(in *publishedInput) bool {
		r.reviewMembership(in, r.matching)
		liveness, hasSession := devices[in.String()]
		in.liveness = liveness
		mayReturn := hasSession && in.wasRead
		return liveness == published.Detached && !in.isMember && !mayReturn
	})
	if r.session.client == nil {
		r.followPublishers(devices)
	}
	for _, d := range slices.Clone(r.published) {
		next := &shadow.Published{Addr: d.Addr, Silent: d.Annotation.Silent || devices[d.Addr.String()] != published.Alive}
		for _, element := range d.Geometry.Elements {
			next.Bearings = append(next.Bearings, element.Yaw)
		}
		if describePublished(next, d, r.settings()) != d { // also after a reload
			r.testPublished(next, nil)
			r.post()
		}
	}
	r.withdrawEnded()
	r.repeatValues()
}

// repeatValues reports a published robot's values again, unless they expire. Another broker takes
// the robot for away after a cut link, and the next event may be hours off.
func (r *robot) repeatValues() {
	last := r.session.lastReport
	if last.Kind != proximity.Valued || last.Values == nil || !r.isUp() || !subscribe.ServesLimit(r.matching) {
		return
	}
	expires := func(v proximity.Value) bool { return v.Until != proximity.Forever && v.Until != proximity.Never }
	if !slices.ContainsFunc(last.Values.List, expires) {
		r.session.report(last)
	}
}

// followPublishers makes a published robot away without an attached publisher, and up with one of
// a watched device.
func (r *robot) followPublishers(devices map[string]published.Liveness) {
	isAttached := false
	for _, liveness := range devices {
		isAttached = isAttached || liveness != published.Detached
	}
	if !isAttached && r.isUp() {
		r.session.depart()
		r.unpublish()
	}
	for _, in := range r.publishedInputs {
		if in.isWatched() && in.liveness != published.Detached && !r.isUp() && !r.hasStopped() {
			r.openPublished(&shadow.Published{Addr: in.Addr(), Silent: true})
		}
	}
}

// Statuses describes a robot's published devices.
func (p Publishers) Statuses(name string) (all []published.Status) {
	p.with(name, func(one *robot) {
		for _, in := range one.publishedInputs {
			status := published.Status{Device: in.Device, IsWatched: in.isWatched(), IsMember: in.isMember}
			status.IsEvent = in.use.IsEvent
			status.IsLasting = status.IsWatched && in.use.IsEvent && !in.use.IsAged // age would count from Restore
			d := one.publishedDevice(in.Addr())
			status.LacksReading = d != nil && d.Annotation.Silent
			all = append(all, status)
		}
	})
	return all
}

// Restore gives a device its last reading again, with the time of its first arrival. Subscribers
// have had the reading, so they learn only of states that change.
func (p Publishers) Restore(name string, x *published.Reading, arrivedAt time.Time) error {
	payload, err := x.Payload()
	if err != nil {
		return err
	}
	p.with(name, func(one *robot) {
		s := one.session
		_, hasClock := one.matching.Clock()
		if one.publishedDevice(x.Addr()) == nil || s.client != nil && !hasClock {
			return
		}
		now := s.decoded
		m := shadow.Message{Subtype: published.Subtype, Time: one.timeOf(x), Body: x.Body}
		one.matching.Inputs().Advance(s.now())
		one.collects = true
		if arrivedAt.Before(now) {
			s.decoded = arrivedAt
		}
		one.testPublished(&shadow.Published{Addr: x.Addr(), Bearings: x.Bearings, Messages: []shadow.Message{m}, IsRepeated: true}, payload)
		s.decoded = now
		one.collects = false
		if one.trail != nil {
			one.post()
		}
		for _, matched := range one.matched {
			s.notePost()
			s.owner.config.Sink.Matched(name, matched, now)
		}
		one.matched = nil
	})
	return nil
}
