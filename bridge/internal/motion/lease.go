package motion

import (
	"slices"
	"time"

	"callboard/bridge/internal/sender"
)

// Preempted is the reason for disabling a planner whose base gets another command.
const Preempted Reason = "preempted"

// maxPreempted bounds the senders that can still learn that their goal was replaced.
const maxPreempted = 16

// leased reports whether c is a goal that lasts only while its sender renews it.
func (c *Command) leased() bool { return c != nil && c.Kind == Goal && c.From.Lease > 0 }

// Renew extends the sender's leased goal. It never revives a goal that has ended.
func (m *Machine) Renew(now time.Time, from sender.Sender) sender.LeaseState {
	if c := m.leaseOf(now, from.ID); c != nil {
		c.Until = now.Add(from.Lease)
		return sender.Held
	}
	if slices.Contains(m.preempted, from.ID) {
		return sender.Replaced
	}
	return sender.Lapsed
}

// leaseOf returns the running leased goal of a sender, or nil.
func (m *Machine) leaseOf(now time.Time, id string) *Command {
	for _, d := range m.devices {
		if c := d.motion; c.leased() && c.From.ID == id && d.due == "" && !c.released && now.Before(c.Until) {
			return c
		}
	}
	return nil
}

// rival returns the planner whose leased goal would fight c for its device, or nil.
func (m *Machine) rival(c *Command) *device {
	for _, d := range m.devices {
		if c.Kind != Other && d.motion.leased() && d.motion.Base == c.Device {
			return d
		}
	}
	return nil
}

// notePreemption remembers the sender of a leased goal that the action replaces.
func (m *Machine) notePreemption(a Action) {
	var old *Command
	switch {
	case a.Op == Send && a.Command.Kind != Other && !a.Command.From.Amend:
		old = m.device(a.Command.Device).motion
	case a.Op == Halt && (a.Reason == BeforeGoal || a.Reason == Preempted):
		old = m.device(a.Device).motion
	}
	if old.leased() {
		m.preempted = append(m.preempted[max(0, len(m.preempted)+1-maxPreempted):], old.From.ID)
	}
}
