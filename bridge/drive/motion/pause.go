package motion

import (
	"cmp"
	"slices"
	"time"
)

// LongestPause is how long a goal may wait for the end of a limit.
const LongestPause = 60 * time.Second

// pause is a goal that waits for the end of limits.
type pause struct {
	goal   *Command  // a copy of the sender's command, which gets no Reply
	limits []Limit   // that it waits for
	until  time.Time // zero until the next call of Next
}

// endingLimits returns the limits that allow no goal.
func (m *Machine) endingLimits() []Limit {
	return slices.DeleteFunc(slices.Clone(m.limits), func(l Limit) bool { return l.Pauses })
}

// pausingLimits returns the limits under which a goal must wait. Those in waited count
// until they end, because a stopped robot is within any limit.
func (m *Machine) pausingLimits(goal *Command, waited []Limit) (pausing []Limit) {
	measured := m.drives(goal.Device)
	for _, l := range m.limits {
		isZero := min(l.Forward, l.Backward, l.Sideways, l.Speed, l.Turn) == 0
		if l.Exceeded || isZero || !measured || slices.Contains(rulesOf(waited), l.Rule) {
			pausing = append(pausing, l)
		}
	}
	return pausing
}

func rulesOf(limits []Limit) (rules []string) {
	for _, l := range limits {
		rules = append(rules, l.Rule)
	}
	return rules
}

// confineGoal ends or pauses a device's running goal, if the limits require it.
func (m *Machine) confineGoal(d *device) {
	if ending := m.endingLimits(); len(ending) > 0 {
		d.due = Limited
		m.noteEnd(d.motion, &LimitError{Limits: ending})
	} else if pausing := m.pausingLimits(d.motion, nil); pausing != nil {
		d.due = Limited
		m.beginPause(d.motion, pausing)
	}
}

// followsGoal reports whether a goal drives the base, whose measured velocity then decides.
func (m *Machine) followsGoal() bool {
	return slices.ContainsFunc(m.devices, func(d *device) bool {
		return m.drives(d.addr) && d.due == "" && d.motion != nil && d.motion.Kind == Goal
	})
}

// acceptPaused answers a queued goal that must wait, and reports whether it must. A sender
// that repeats or amends its goal stays in the same pause.
func (m *Machine) acceptPaused(now time.Time, c *Command) bool {
	var earlier pause
	if p := m.paused; p != nil && p.goal.From.ID == c.From.ID && (c.Streamed || c.From.Amend) {
		earlier = *p
	}
	pausing := m.pausingLimits(c, earlier.limits)
	if pausing == nil {
		return false
	}
	overtaken := m.dequeue(c)
	m.reject(ErrReplaced, func(o *Command) bool { return o.moves() && limitable(o.Device) && slices.Contains(overtaken, o) })
	for _, d := range m.devices {
		if d.motion != nil && limitable(d.addr) {
			m.preempt(d, Limited)
		}
	}
	m.beginPause(c, pausing)
	m.paused.until = earlier.until
	m.diary.noteStart(now, c)
	m.notePause(now)
	m.reply(c, nil)
	return true
}

func (m *Machine) beginPause(c *Command, limits []Limit) {
	goal := *c
	goal.started = false
	goal.resumed = true
	goal.guided = m.isGuide(c.Device)
	m.paused = &pause{goal: &goal, limits: limits}
	c.pausedBy = rulesOf(limits)
}

// reviewPause follows a change of the limits.
func (m *Machine) reviewPause() {
	if m.paused == nil {
		return
	}
	m.paused.limits = m.pausingLimits(m.paused.goal, m.paused.limits)
	if ending := m.endingLimits(); len(ending) > 0 {
		m.endPause(&LimitError{Limits: ending})
	}
}

// expirePause cancels a paused goal that has waited too long, or that nobody attends to.
func (m *Machine) expirePause(now time.Time) {
	p := m.paused
	if p == nil {
		return
	}
	if p.until.IsZero() && p.goal.leased() { // its sender cannot renew it while it is being sent
		p.goal.Until = now.Add(p.goal.From.Lease)
	}
	p.until = cmp.Or(p.until, now.Add(LongestPause))
	lapsed := p.goal.leased() && !now.Before(p.goal.Until)
	if lapsed || p.goal.released || m.ending || !m.connected {
		m.paused = nil
	} else if !now.Before(p.until) {
		m.endPause(&LimitError{Limits: p.limits, TimedOut: true})
	}
}

// endPause cancels the paused goal, if any, for a reason that its sender can ask for.
func (m *Machine) endPause(why *LimitError) {
	if m.paused != nil {
		m.noteEnd(m.paused.goal, why)
		m.paused = nil
	}
}

// replacePause cancels the paused goal, if any, on behalf of another command.
func (m *Machine) replacePause(by *Command) {
	if m.paused == nil || !limitable(by.Device) || by.Kind == Other && !by.Disables {
		return
	}
	if !by.From.Amend && !by.resumed {
		m.noteReplaced(m.paused.goal)
	}
	m.paused = nil
}

// resumable returns the paused goal if it is to be sent now, or nil. Queued motions and stops come first.
func (m *Machine) resumable() *Command {
	if m.paused == nil || len(m.paused.limits) > 0 || m.recording || m.stopping() || m.isServerSilent() {
		return nil
	}
	if slices.ContainsFunc(m.queue, func(c *Command) bool { return c.Kind != Other }) {
		return nil
	}
	return m.paused.goal
}

// Paused returns the goal that is paused or being resent, or nil, and the rules that it waits for.
func (m *Machine) Paused() (goal *Command, rules []string) {
	if m.paused != nil {
		return m.paused.goal, rulesOf(m.paused.limits)
	}
	for _, c := range m.awaited {
		if c.resumed && m.device(c.Device).motion == c {
			return c, nil
		}
	}
	return nil, nil
}

// PausedBy returns the rules that have paused the goal c.
func (c *Command) PausedBy() []string { return c.pausedBy }

// Resumed reports whether c is a paused goal that is sent again. It has no expiry.
func (c *Command) Resumed() bool { return c.resumed }
