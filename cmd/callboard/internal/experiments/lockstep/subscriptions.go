package lockstep

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/overlay/api"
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

// load returns what the client's subscriptions cost per reading, apart from one.
func (c *client) load(except string) (sum int) {
	for _, s := range c.without(except) {
		sum += s.Load()
	}
	return sum
}

// warning joins the overlay's warning for a subscription with those of its condition.
func (c *client) warning(m *protocol.Subscribed) string {
	all := []string{m.Warning}
	if s := c.find(m.ID); s != nil {
		all = append(all, s.Warnings()...)
	}
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), "; ")
}

// admit checks a subscription of a client whose others have a load, and returns its own load.
func (c *Controller) admit(spec protocol.Subscription, load int) (*api.Subscription, int, *protocol.Problem) {
	s, refused := c.matcher.Compile(spec)
	if refused == nil {
		refused = c.matcher.Admit(load, s)
	}
	if refused != nil {
		return nil, 0, refused
	}
	return &api.Subscription{Subscription: spec, Needs: s.Needs(), Compares: s.UsesProximity()}, s.Load(), nil
}

func (c *Controller) subscribe(from *client, spec protocol.Subscription) error {
	s, _, refused := c.admit(spec, from.load(spec.ID))
	if refused != nil {
		return refused
	}
	c.input(from, &api.Subscribe{Conn: from.conn, Subscription: s})
	return nil
}

func (c *Controller) update(from *client, m protocol.Update) error {
	old, found := c.overlay.Subscription(from.conn, m.ID)
	if !found {
		return problem(protocol.NotFound, fmt.Sprintf("no subscription has the id %q", m.ID))
	}
	s, _, refused := c.admit(m.Apply(old.Subscription), from.load(m.ID))
	if refused != nil {
		return refused
	}
	c.input(from, &api.Update{Conn: from.conn, Subscription: s})
	return nil
}

// track reports a subscription's blindness from now on. One that no robot can match is not installed.
func (c *Controller) track(of *client, id string) {
	if current, found := c.overlay.Subscription(of.conn, id); found {
		if s, refused := c.matcher.Compile(current.Subscription); refused == nil {
			c.blind.Put(c.now, uint64(of.conn), s, false)
		}
	}
}

// owner returns the client of a change that no client has caused, or nil. The overlay installs
// a client's subscriptions only once a robot can match one, which may be a published one.
func (c *Controller) owner(in *api.Install) *client {
	if known := c.keys[subscribe.Key(in.Handle)]; known != nil {
		return known
	}
	isPut := func(s api.SubscriptionInfo) bool { return slices.Contains(in.Put, s.Subscription) }
	for _, session := range c.overlay.Clients() {
		if found := c.clients[session.Conn]; found != nil && slices.ContainsFunc(session.Subscriptions, isPut) {
			found.sequence = c.overlay.Source()
			return found
		}
	}
	return nil
}

// install applies a change that the overlay has accepted from a client.
func (c *Controller) install(from *client, in *api.Install) *api.Installed {
	if from == nil {
		from = c.owner(in)
	}
	if from == nil { // it has disconnected
		return &api.Installed{Handle: in.Handle, Set: in.Set}
	}
	key := subscribe.Key(in.Handle)
	if before := c.keys[key]; in.Whole {
		from.subscriptions = nil
	} else if before != nil { // it differs if a connection has taken the session over
		from.subscriptions = before.subscriptions
	}
	c.keys[key] = from
	for _, id := range in.Drop {
		from.subscriptions = from.without(id)
	}
	for _, put := range in.Put {
		s, refused := c.matcher.Compile(put.Subscription)
		if refused != nil { // admit has compiled it before
			c.failed(subscribe.Failure{Key: key, ID: put.ID, Code: refused.Code, Message: refused.Message})
			continue
		}
		if old := from.find(put.ID); old != nil {
			s = s.Updating(old)
		}
		from.subscriptions = append(from.without(put.ID), s)
	}
	c.matcher.Install(key, from.subscriptions)
	covered := map[string]int{}
	for _, id := range in.Count {
		s := from.find(id)
		for _, r := range c.robots {
			if s != nil && r.canMatch(s) {
				covered[id]++
			}
		}
	}
	return &api.Installed{Handle: in.Handle, Set: in.Set, Robots: covered}
}

// canMatch decides by the robot's devices, as there are no readings before the first step.
func (r *robot) canMatch(s *subscribe.Subscription) bool {
	has := func(patterns []string) bool {
		return slices.ContainsFunc(r.devices, func(d *player.Device) bool { return subscribe.SelectsDevice(patterns, d) })
	}
	for _, group := range s.Needs() {
		if !has(group) {
			return false
		}
	}
	if names, limited := s.Candidates(); limited && s.Spec.Trigger != protocol.TriggerChange && !slices.Contains(names, r.name) {
		return false
	}
	return s.WantsRobot(r.name) && has(s.Spec.Devices)
}

func (c *Controller) notify(m *subscribe.Matched) {
	for _, matches := range m.Matches {
		to := c.keys[matches.Key]
		if to == nil {
			continue
		}
		to.seq++
		n := protocol.Notify{Source: to.sequence, Seq: to.seq, Robot: m.Device.Robot, Interface: m.Interface, Index: m.Index, Time: m.Time, Trial: m.Trial}
		for _, s := range matches.Subscriptions {
			n.Subscriptions = append(n.Subscriptions, protocol.Matched{ID: s.ID, State: s.State, Values: s.Values, Blind: s.Blind})
		}
		if protocol.WantsReading(n.Subscriptions) {
			n.Reading = m.Reading
		}
		if protocol.WantsMessages(n.Subscriptions) {
			n.Messages = m.Messages
		}
		to.out.Notify(n, time.Time{})
	}
}

func (c *Controller) failed(f subscribe.Failure) {
	if to := c.keys[f.Key]; to != nil {
		to.out.Send(&protocol.Error{ID: f.ID, Code: cmp.Or(f.Code, protocol.BadCondition), Message: f.Message})
	}
}
