package lockstep

import (
	"cmp"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/bridge/subscriptions"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// admission returns a broker's checks for one message of a client.
func (c *Controller) admission(from *client) *subscriptions.Admission {
	var claimed []condition.Argument // those of earlier messages are installed by now
	return &subscriptions.Admission{
		Matcher: c.matcher, MaxSubscriptions: c.config.Limits.ClientSubscriptions, Conn: from.conn, Grant: from.grant, Loads: &from.loads,
		InForce: func(ids ...string) ([]*api.Subscription, error) {
			all := make([]*api.Subscription, len(ids))
			for i, id := range ids {
				all[i], _ = c.overlay.Subscription(from.conn, id)
			}
			return all, nil
		},
		ClaimArguments: func(program *subscribe.Subscription) *protocol.Problem {
			refusal := c.matcher.AdmitArguments(program, claimed)
			if refusal == nil {
				claimed = append(claimed, program.Arguments()...)
			}
			return refusal
		},
	}
}

// confirm completes the overlay's answer to a subscription, and reports its blindness from now on.
// It compiles the subscription, because the overlay installs none that no robot can match.
func (c *Controller) confirm(to *client, m *protocol.Subscribed) {
	if len(m.Sources) > 0 {
		to.sequence = m.Sources[0]
	}
	current, found := c.overlay.Subscription(to.conn, m.ID)
	if !found {
		return
	}
	if program, refusal := c.matcher.Compile(current.Subscription); refusal == nil {
		const odometry = "" // a run knows where its robots are
		subscriptions.AddWarnings(m, program, odometry, c.motion.UnknownFields(program.CustomFields()))
		c.blind.Put(c.now, uint64(to.conn), program, to.repeatsBlindness)
	}
}

// install applies a change of a set, and returns the overlay's next inputs.
func (c *Controller) install(in *api.Install) (next []api.Input) {
	change := subscriptions.NewChange(in)
	for i := range in.Put {
		if failure := change.Compile(c.matcher, i); failure != nil {
			next = append(next, failure)
		}
	}
	c.apply(&change)
	key, _ := c.overlay.KeyOf(in.Handle)
	for conn, owner := range c.clients { // at most one has the session, which it may have taken over
		if name := c.overlay.ClientAt(conn); name != "" && name == key.Client {
			owner.sequence = cmp.Or(owner.sequence, c.overlay.Source())
			c.keys[subscribe.Key(in.Handle)] = owner
		}
	}
	return append(next, c.sets.Installed(&change, c.countRobots))
}

func (c *Controller) apply(change *subscriptions.Change) {
	edits := subscriptions.Edits{}
	c.sets.Apply(change, edits)
	c.matcher.PrepareEdits(edits).Publish()
}

// countRobots decides by the robots' devices, as there are no readings before the first step.
func (c *Controller) countRobots(program *subscribe.Subscription) (count int) {
	for _, r := range c.robots {
		if program.WillCount(r.name, r.devices) {
			count++
		}
	}
	return count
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
