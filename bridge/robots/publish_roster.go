package robots

import (
	"context"

	"callboard/bridge/config"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// A published robot has no Player server: its session has no client and no goroutines.

const maxPublishedRobots = 10_000

// AwaitActive waits until these are not a standby's robots, as publishing requires.
func (r *Robots) AwaitActive(ctx context.Context) error {
	select {
	case <-r.active.passed():
	case <-ctx.Done():
	}
	r.changing.Lock() // GoOn holds it
	defer r.changing.Unlock()
	return ctx.Err()
}

// IsPublished reports whether a robot exists here only through its publishers.
func (r *Robots) IsPublished(name string) bool {
	one := r.find(name)
	return one != nil && one.session.client == nil
}

// Published lists those robots.
func (r *Robots) Published() (names []string) {
	for _, s := range r.now().sessions {
		if s.client == nil {
			names = append(names, s.server.Robot)
		}
	}
	return names
}

// addPublished adds a published robot, unless a robot has the name. It is away until
// a device opens.
func (r *Robots) addPublished(name string, world worldOf) error {
	if why := config.RobotNameProblem(name); why != "" {
		return fail(protocol.BadMessage, "`robot`: %s", why)
	}
	r.changing.Lock()
	defer r.changing.Unlock()
	if r.Reads(name) {
		return nil
	}
	if r.changes.published >= maxPublishedRobots {
		return fail(protocol.Overloaded, "this broker has %d published robots, which is the limit", maxPublishedRobots)
	}
	s := &session{owner: r, server: Server{Robot: name, World: world.configured}, world: world.listed}
	one := s.addRobot(name, nil)
	s.stop = func() {
		s.testing.Lock()
		defer s.testing.Unlock()
		one.unpublish()
	}
	r.changePublished(one, 1)
	return nil
}

// RemovePublished forgets those of the named robots that are published.
func (r *Robots) RemovePublished(names ...string) {
	r.changing.Lock()
	defer r.changing.Unlock()
	r.removePublished(names)
}

// removePublished requires r.changing.
func (r *Robots) removePublished(names []string) {
	var gone []*session
	for _, name := range names {
		if r.IsPublished(name) {
			one := r.find(name)
			gone = append(gone, one.session)
			r.changePublished(one, -1)
		}
	}
	for _, s := range gone {
		s.stop()
		one := s.robots[0]
		r.comparing.hub.Remove(s.server.World, one.name)
		one.tell(Event{Removed: true})
		if one.trail != nil {
			r.config.Recorder.Drop(one.trail)
			delete(r.trails, one.name)
		}
	}
}

// followPublished follows an item of a robot that the standby does not read. The standby
// has a published robot only while it is up.
func (r *Robots) followPublished(name string, x shadow.Item, by func(version uint64) *subscribe.Change) {
	switch x := x.(type) {
	case *shadow.Anew:
		r.RemovePublished(name)
	case *shadow.State:
		if x.NoPlayer && !r.Reads(name) && r.addPublished(name, worldOf{x.World, x.World}) == nil {
			_ = r.locked(name, func(one *robot) error { // only a reload can have removed it
				one.session.resetDevices(true)
				one.begin(nil)
				return nil
			})
		}
	}
	if one := r.find(name); one != nil {
		one.follow([]shadow.Item{x}, by)
	}
}

// followDevices keeps a standby's list of published devices equal to the active's.
func (r *robot) followDevices(x shadow.Item) {
	switch x := x.(type) {
	case *shadow.State:
		for i := range x.Published {
			r.followDevices(&x.Published[i])
		}
	case *shadow.Published:
		if r.session.client == nil || r.isUp() {
			r.listPublished(x)
		}
		for _, m := range x.Messages {
			if payload, err := (&published.Reading{Interface: x.Addr.Interf, Body: m.Body}).Payload(); err == nil {
				r.session.owner.fields.note(payload)
			}
		}
	case *shadow.Anew:
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, d := range r.published {
			delete(r.silent, d.Addr.String())
		}
		r.published, r.devices = nil, r.served()
	}
}
