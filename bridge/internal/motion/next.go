package motion

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"callboard/player"
)

// Next returns the next action. Send and Halt only ever come from Fenced.
func (m *Machine) Next(now time.Time) Action {
	a := m.choose(now)
	if a.Op == Send || a.Op == Halt || a.Op == Record {
		return Action{Op: Fence}
	}
	return m.begin(now, a)
}

// Fenced reports the outcome of a Fence, and returns the action to perform at once.
// The action is chosen afresh because commands can expire during the check.
func (m *Machine) Fenced(now time.Time, err error) Action {
	if err == nil {
		return m.begin(now, m.choose(now))
	}
	if errors.Is(err, ErrInDoubt) {
		return m.stopOnly(now, err)
	}
	m.reject(err, func(*Command) bool { return true })
	m.haltAt, m.settleAt = now.Add(retry), now.Add(settleRetry)
	return m.Next(now)
}

// choose returns the most urgent action without starting it.
func (m *Machine) choose(now time.Time) Action {
	m.expire(now)
	var a Action
	if m.connected {
		a = m.work(now)
	}
	switch {
	case len(m.replies) > 0:
		return m.replies[0]
	case a.Op != Wait:
		return a
	case m.ending && !m.recording && !m.confirming && !(m.connected && m.Owes()):
		return Action{Op: Exit}
	}
	return Action{At: m.wake(now)}
}

// expire turns the passing of time into rejections and due stops.
func (m *Machine) expire(now time.Time) {
	m.reject(ErrEnded, func(*Command) bool { return m.ending })
	m.reject(ErrExpired, func(c *Command) bool { return !now.Before(c.Expires) })
	m.reject(ErrReplaced, func(c *Command) bool { return c.From.Amend && m.leaseOf(now, c.From.ID) == nil })
	if m.held != nil && !now.Before(m.held.Expires) {
		m.answerHeld(ErrUnsettled)
	}
	if m.inherited && m.connected {
		m.inherited = false
		for _, a := range m.listed {
			d := m.device(a)
			d.due, d.exposed = Takeover, true
		}
	}
	for _, d := range m.devices {
		switch c := d.motion; {
		case c == nil || d.due != "":
		case c.released:
			d.due = Disconnect
		case c.Until.IsZero() || now.Before(c.Until):
		case c.timeout:
			d.due = Timeout
		default:
			d.due = Deadline
		}
	}
}

// work prefers stops to commands, and commands to bookkeeping.
func (m *Machine) work(now time.Time) Action {
	for _, d := range m.devices {
		if d.due != "" {
			return m.halt(now, d, d.due)
		}
	}
	if c := m.runnable(); c != nil {
		return m.prepare(now, c)
	}
	switch {
	case now.Before(m.settleAt):
	case !m.confirming && slices.ContainsFunc(m.devices, (*device).unconfirmed):
		return Action{Op: Confirm}
	case !m.recording && m.record != cleared && !m.Owes() && (m.ending || !now.Before(m.clearAt)):
		return Action{Op: Record}
	}
	return Action{}
}

func (d *device) unconfirmed() bool { return d.exposed && !d.motion.bounded() }

func (m *Machine) halt(now time.Time, d *device, why Reason) Action {
	if now.Before(m.haltAt) {
		return Action{}
	}
	return Action{Op: Halt, Device: d.addr, Reason: why}
}

// runnable returns the oldest command that does not wait for another of its sender.
func (m *Machine) runnable() *Command {
	blocked := map[string]bool{}
	for _, c := range m.awaited {
		blocked[c.From.ID] = true
	}
	for _, c := range m.queue {
		ready := true
		if c.Route != nil {
			var err error
			if ready, err = c.Route(); err != nil {
				m.reject(err, func(o *Command) bool { return o == c })
				return nil
			}
		}
		if ready && !blocked[c.From.ID] {
			return c
		}
		blocked[c.From.ID] = true
	}
	return nil
}

// prepare returns the Send of c, or an action that must precede it.
func (m *Machine) prepare(now time.Time, c *Command) Action {
	if c.bounded() && m.record != set {
		if m.recording {
			return Action{}
		}
		return Action{Op: Record, Owed: true}
	}
	if d := m.rival(c); d != nil {
		return m.halt(now, d, Preempted)
	}
	if base := cmp.Or(c.Base, c.Device); c.Kind == Goal && base.Interf != player.InterfacePlanner {
		if d := m.device(base); !d.neutral || base != c.Device && d.motion.bounded() {
			return m.halt(now, d, BeforeGoal)
		}
	}
	return Action{Op: Send, Command: c}
}

// begin updates the state for an action that the caller is about to perform.
func (m *Machine) begin(now time.Time, a Action) Action {
	m.notePreemption(a)
	switch a.Op {
	case Reply:
		m.replies = slices.Delete(m.replies, 0, 1)
	case Send:
		m.start(now, a.Command)
	case Halt:
		m.replace(now, a.Device, nil).halted = a.Reason
	case Confirm:
		m.confirming = true
		for _, d := range m.devices {
			d.covered = d.unconfirmed()
		}
	case Record:
		m.recording, m.record = true, unknown
	}
	return a
}

func (m *Machine) start(now time.Time, c *Command) {
	i := slices.Index(m.queue, c)
	overtaken := slices.Clone(m.queue[:i])
	m.queue = slices.Delete(m.queue, i, i+1)
	c.started = true
	if c.Awaited {
		m.awaited = append(m.awaited, c)
	}
	if c.Kind == Other {
		return
	}
	m.answerHeld(nil)
	m.reject(ErrReplaced, func(o *Command) bool { return o.moves() && o.Device == c.Device && slices.Contains(overtaken, o) })
	if c.Kind == Stop {
		m.replace(now, c.Device, nil)
	} else {
		m.replace(now, c.Device, c)
	}
}

// replace makes c the motion of a device; nil is a stop.
func (m *Machine) replace(now time.Time, a player.Addr, c *Command) *device {
	d := m.device(a)
	if d.exposed {
		m.clearAt = now.Add(idle)
	}
	*d = device{addr: a, motion: c, neutral: c == nil || c.Kind == Goal, exposed: d.exposed || c.bounded()}
	return d
}

// wake returns when the machine may next have work without an event; zero: never.
func (m *Machine) wake(now time.Time) (at time.Time) {
	consider := func(times ...time.Time) {
		for _, t := range times {
			if t.After(now) {
				at = earlier(at, t)
			}
		}
	}
	consider(m.haltAt, m.settleAt, m.clearAt)
	for _, c := range m.queue {
		consider(c.Expires, now.Add(retry)) // its route may become ready
	}
	for _, d := range m.devices {
		if d.motion != nil {
			consider(d.motion.Until)
		}
	}
	if m.held != nil {
		consider(m.held.Expires)
	}
	return at
}
