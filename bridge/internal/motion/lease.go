package motion

import (
	"slices"
	"time"

	"callboard/bridge/internal/sender"
	"callboard/player"
)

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
	if m.EndedBy(from.ID) != nil {
		return sender.Limited
	}
	if slices.Contains(m.preempted, from.ID) {
		return sender.Replaced
	}
	return sender.Lapsed
}

// Extend moves the deadline of a sender's running velocity, which keeps any reduction, but
// not past a command timeout that applies to it. It reports false, and changes nothing, if
// that velocity has ended or has no deadline.
func (m *Machine) Extend(now time.Time, id string, a player.Addr, until time.Time) bool {
	for _, d := range m.devices {
		if c := d.motion; d.addr == a && c != nil && c.Kind == Velocity && c.From.ID == id && d.due == "" && !c.released && now.Before(c.Until) {
			c.endAt(until)
			return true
		}
	}
	return false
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

// notePreemption remembers the sender of a leased goal that another command ends.
func (m *Machine) notePreemption(d *device) {
	if d.motion.leased() {
		m.preempted = append(m.preempted[max(0, len(m.preempted)+1-maxPreempted):], d.motion.From.ID)
	}
}
