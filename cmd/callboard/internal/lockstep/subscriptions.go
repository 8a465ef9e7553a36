package lockstep

import (
	"cmp"
	"slices"
	"strings"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

func (c *client) find(id string) *subscribe.Subscription {
	for _, s := range c.subscriptions {
		if s.Spec.ID == id {
			return s
		}
	}
	return nil
}

// without returns a copy of the client's subscriptions that lacks one.
func (c *client) without(id string) []*subscribe.Subscription {
	return slices.DeleteFunc(slices.Clone(c.subscriptions), func(s *subscribe.Subscription) bool { return s.Spec.ID == id })
}

func (c *Controller) subscribe(from *client, spec protocol.Subscription) error {
	if from.find(spec.ID) != nil {
		return problem(protocol.Conflict, "subscription %q already exists", spec.ID)
	}
	return c.install(from, spec, nil)
}

func (c *Controller) update(from *client, m *protocol.Update) error {
	old := from.find(m.ID)
	if old == nil {
		return problem(protocol.NotFound, "no subscription %q", m.ID)
	}
	return c.install(from, m.Apply(old.Spec), old)
}

func (c *Controller) unsubscribe(from *client, id string) error {
	if from.find(id) == nil {
		return problem(protocol.NotFound, "no subscription %q", id)
	}
	from.subscriptions = from.without(id)
	c.matcher.Install(from.key, from.subscriptions)
	return nil
}

// install adds a subscription, or replaces old, and confirms it.
func (c *Controller) install(from *client, spec protocol.Subscription, old *subscribe.Subscription) error {
	s, refused := c.matcher.Compile(spec)
	if refused != nil {
		return refused
	}
	if old != nil {
		s = s.Updating(old)
	}
	from.subscriptions = append(from.without(spec.ID), s)
	c.matcher.Install(from.key, from.subscriptions)
	covered, warnings := 0, s.Warnings()
	for _, r := range c.robots {
		if r.canMatch(s) {
			covered++
		}
	}
	if covered == 0 {
		warnings = append(warnings, "no robot of this world has the names and devices that the subscription needs")
	}
	from.send(&protocol.Subscribed{ID: spec.ID, Sources: []string{source}, Robots: covered, Warning: strings.Join(warnings, "; ")})
	for _, r := range c.config.Robots {
		c.robots[r.Name].session.Prime()
	}
	return nil
}

// canMatch decides by the robot's devices, as there are no readings before the first step.
func (r *robot) canMatch(s *subscribe.Subscription) bool {
	has := func(patterns []string) bool {
		return slices.ContainsFunc(r.Devices, func(d *player.Device) bool {
			return subscribe.WantsDevice(patterns, d.Interf.String(), d.Addr.String())
		})
	}
	for _, group := range s.Needs() {
		if !has(group) {
			return false
		}
	}
	return s.WantsRobot(r.Name) && has(s.Spec.Devices)
}

func (c *Controller) client(key subscribe.Key) *client {
	for _, client := range c.clients {
		if client.key == key {
			return client
		}
	}
	return nil
}

func (c *Controller) notify(m *subscribe.Matched) {
	for _, matches := range m.Matches {
		to := c.client(matches.Key)
		if to == nil {
			continue
		}
		n := protocol.Notify{Robot: m.Device.Robot, Interface: m.Interface, Index: m.Index, Time: m.Time}
		for _, s := range matches.Subscriptions {
			n.Subscriptions = append(n.Subscriptions, protocol.Matched{ID: s.ID, State: s.State, Values: s.Values})
		}
		if protocol.WantsReading(n.Subscriptions) {
			n.Reading = m.Reading
		}
		if protocol.WantsMessages(n.Subscriptions) {
			n.Messages = m.Messages
		}
		to.notify(&n)
	}
}

func (c *Controller) failed(f subscribe.Failure) {
	if to := c.client(f.Key); to != nil {
		to.send(&protocol.Error{ID: f.ID, Code: cmp.Or(f.Code, protocol.BadCondition), Message: f.Message})
	}
}
