package motion

import (
	"slices"
	"time"

	"callboard/bridge/drive/sender"
)

// maxPreempted bounds the senders that can still learn that their goal was replaced.
const maxPreempted = 16

// leased reports whether c is a goal that lasts only while its sender renews it.
func (c *Command) leased() bool { return c != nil && c.Kind == Goal && c.From.Lease > 0 }

// Renew extends the sender's take and its leased goal. It never revives one that has ended.
// The result is Held as long as the sender has a take or any goal.
func (m *Machine) Renew(now time.Time, from sender.Sender) sender.LeaseState {
	takes := m.renewTake(now, from)
	goal := m.goalOf(now, from.ID)
	if goal.leased() {
		goal.Until = now.Add(from.Lease)
	}
	if takes || goal != nil {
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

// goalOf returns the running or paused goal of a sender, or nil.
func (m *Machine) goalOf(now time.Time, id string) *Command {
	lasts := func(c *Command) bool {
		return c != nil && c.Kind == Goal && c.From.ID == id && !c.released && (!c.leased() || now.Before(c.Until))
	}
	if m.paused != nil && lasts(m.paused.goal) {
		return m.paused.goal
	}
	for _, d := range m.devices {
		if d.due == "" && lasts(d.motion) {
			return d.motion
		}
	}
	return nil
}

// notePreemption remembers the sender of a leased goal that another command ends.
func (m *Machine) notePreemption(d *device) {
	if d.motion.leased() {
		m.noteReplaced(d.motion)
	}
}

func (m *Machine) noteReplaced(goal *Command) {
	m.preempted = append(m.preempted[max(0, len(m.preempted)+1-maxPreempted):], goal.From.ID)
}

// forgetEnds forgets how a sender's earlier goals ended.
func (m *Machine) forgetEnds(id string) {
	m.ended = slices.DeleteFunc(m.ended, func(c *Command) bool { return c.From.ID == id })
	m.preempted = slices.DeleteFunc(m.preempted, func(other string) bool { return other == id })
}
