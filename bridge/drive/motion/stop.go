package motion

import (
	"cmp"
	"slices"

	"callboard/player"
)

// widen makes the other stops due that a Stop command implies.
func (m *Machine) widen(c *Command) {
	for _, d := range m.devices {
		if m.fights(d, c) && d.motion != nil {
			m.preempt(d, Preempted)
		}
	}
	if c.Scope == Known {
		return
	}
	if c.Scope == Robot {
		m.StopArms()
	}
	if c.Scope == Robot || m.drives(c.Device) {
		m.stopMissing(Requested)
	}
	for _, a := range m.listed {
		m.device(a)
	}
	for _, d := range m.devices {
		switch a := d.addr; {
		case d.motion == nil && !slices.Contains(m.listed, a):
		case m.isGuide(a) && (c.Scope == Robot || m.drives(c.Device)):
			d.guided = true
			m.preempt(d, Requested)
		case c.Scope == Robot && a != c.Device && (a.Interf != player.InterfacePosition1D || d.motion != nil):
			m.preempt(d, Requested) // zero velocity could make an idle joint let go of its position
		}
	}
}

// preempt makes a stop due on behalf of another command.
func (m *Machine) preempt(d *device, why Reason) {
	if d.due == "" {
		m.notePreemption(d)
	}
	d.due = cmp.Or(d.due, why)
}

// stopWithoutMessage carries out a Stop that is for goals only, or that names no device.
func (m *Machine) stopWithoutMessage(c *Command) {
	m.lastCommand = c
	overtaken := m.dequeue(c)
	m.reject(ErrReplaced, func(o *Command) bool {
		return (o.Kind == Goal || (o.moves() || o.MovesArm) && !c.From.GoalsOnly) && slices.Contains(overtaken, o)
	})
	for _, d := range m.devices {
		if d.motion != nil && d.motion.Kind == Goal {
			m.preempt(d, Requested)
		}
	}
	if !c.From.GoalsOnly {
		m.widen(c)
	}
	m.awaitStops(c)
}

// awaitStops delays the reply to c until no stop is outstanding.
func (m *Machine) awaitStops(c *Command) {
	c.started = c.started || m.stopping()
	m.stops = append(m.stops, c)
}

// stopping reports whether a motion has been ended and its stop is not complete.
func (m *Machine) stopping() bool {
	released := func(c *Command) bool { return c != nil && c.released && c.moves() }
	return m.recalling || m.arms.has(partStopDue) || slices.ContainsFunc(m.queue, released) ||
		slices.ContainsFunc(m.devices, func(d *device) bool { return d.due != "" || released(d.motion) })
}

// answerStops replies to the matching commands that await stops.
func (m *Machine) answerStops(err error, matches func(*Command) bool) {
	m.stops = slices.DeleteFunc(m.stops, func(c *Command) bool {
		if matches(c) {
			m.reply(c, err)
		}
		return matches(c)
	})
}
