package motion

import (
	"cmp"
	"slices"
	"time"

	"callboard/player"
)

// restriction is the state of the limits that rules put on the robot.
type restriction struct {
	limits []Limit
	// last is the device that got the latest motion or stop. Devices may share their wheels,
	// so only its velocity is known to be running. Zero: none is.
	last   player.Addr
	active bool       // Next has been called, so this is not a standby
	ended  []*Command // goals that a limit or a hold ended, oldest first
	paused *pause
}

// limitable reports whether limits apply to a device. A position1d is a joint.
func limitable(a player.Addr) bool { return a.Interf != player.InterfacePosition1D }

// Restrict replaces the limits in force, and keeps the slice. A reduction or stop that
// they require happens even if they end before the next call of Next.
func (m *Machine) Restrict(limits []Limit) {
	m.limits = limits
	m.enforce()
}

// AtRest reports that the connected robot has never been commanded by anybody.
func (m *Machine) AtRest() {
	for _, a := range m.listed {
		m.device(a).certain = true
	}
}

// Rested reports that a device has come to rest, perhaps because of a watchdog or another
// program. Its velocity is no longer known to be running, unless the machine repeats it.
func (m *Machine) Rested(a player.Addr) {
	if m.last == a && m.Repeat == 0 {
		m.last = player.Addr{}
	}
}

// enforce makes the reductions and stops due that the limits require.
func (m *Machine) enforce() {
	m.reviewPause()
	m.enforceOnArms()
	limited := len(m.limits) > 0
	if limited && m.connected && m.active {
		for _, a := range m.listed {
			m.device(a)
		}
	}
	for _, d := range m.devices {
		if limited && limitable(d.addr) {
			m.confine(d)
		}
		if d.reducing && (!d.certain || d.addr != m.last) { // repeating the velocity could start the robot
			d.reducing, d.due = false, cmp.Or(d.due, Limited)
		}
	}
}

// confine brings one device within the limits.
func (m *Machine) confine(d *device) {
	switch c := d.motion; {
	case d.due != "":
	case c != nil && c.Kind == Goal:
		m.confineGoal(d)
	case m.parking && m.isGuide(d.addr): // it has a goal at the robot's pose
		d.due, d.guided = Limited, true
	case c == nil && m.drives(d.addr) && m.followsGoal():
	case !d.certain:
		if m.connected && m.active && (c != nil || d.opaque || slices.Contains(m.listed, d.addr)) {
			d.due, d.guided = Unknown, d.guided || m.isGuide(d.addr)
		}
	case c != nil:
		within, rules, unbounded := reduce(c.Twist, c.Steering, m.limits)
		if unbounded != nil {
			d.due = Limited
		} else if rules != nil {
			c.lower(within, rules)
			d.reducing = true
		}
	}
}

// lower replaces the velocity of c for good.
func (c *Command) lower(within Twist, rules []string) {
	c.Twist, c.limitedBy = within, slices.Clip(c.limitedBy) // callers keep earlier values
	for _, rule := range rules {
		if !slices.Contains(c.limitedBy, rule) {
			c.limitedBy = append(c.limitedBy, rule)
		}
	}
}

// LimitedBy returns the rules that have reduced the velocity of c. The result never changes.
func (c *Command) LimitedBy() []string { return c.limitedBy }

// refuse rejects or pauses c if it cannot be kept within the limits, and reports whether it did. A
// streaming sender does not learn of that, so its earlier motion is stopped.
func (m *Machine) refuse(now time.Time, c *Command) bool {
	if m.refuseArm(c) {
		return true
	}
	unbounded := m.limits
	if len(m.limits) == 0 || !limitable(c.Device) || !c.moves() && !c.Opaque {
		return false
	} else if c.Kind == Velocity {
		if _, _, unbounded = reduce(c.Twist, c.Steering, m.limits); unbounded == nil {
			return false
		}
	} else if c.Kind == Goal {
		if unbounded = m.endingLimits(); len(unbounded) == 0 {
			return m.acceptPaused(now, c)
		}
	}
	for _, d := range m.devices {
		if c.Streamed && limitable(d.addr) && d.motion != nil && d.motion.From.ID == c.From.ID {
			d.due = cmp.Or(d.due, Limited)
		}
	}
	m.reject(&LimitError{Limits: unbounded}, func(o *Command) bool { return o == c })
	return true
}

// admit notes a command that is being sent, and returns its reduction or nil.
func (m *Machine) admit(c *Command) *Reduction {
	switch {
	case !limitable(c.Device):
	case c.Opaque:
		d := m.device(c.Device)
		d.certain, d.opaque, m.last = false, true, player.Addr{}
	case c.Disables:
		m.last = player.Addr{}
	case c.Kind == Velocity && len(m.limits) > 0:
		if within, rules, _ := reduce(c.Twist, c.Steering, m.limits); rules != nil {
			c.lower(within, rules)
			return &Reduction{c.Twist, c.limitedBy}
		}
	}
	return nil
}

// reduction returns the Reduce that is due, if there is one.
func (m *Machine) reduction(now time.Time) (a Action, due bool) {
	for _, d := range m.devices {
		if c := d.motion; d.reducing && now.Before(m.haltAt) {
			return Action{}, true
		} else if d.reducing {
			return Action{Op: Reduce, Command: c, Device: d.addr, Reduction: &Reduction{c.Twist, c.limitedBy}}, true
		}
	}
	return Action{}, false
}

// Reduced reports the outcome of a Reduce. After an error the robot is stopped.
func (m *Machine) Reduced(a Action, err error) {
	if err != nil {
		m.device(a.Device).mustStop(Limited)
	}
}

// mustStop is doubt about a message that a limit required. The stop is due even if the
// motion is unbounded, and even if the limit ends.
func (d *device) mustStop(why Reason) {
	d.doubt(why)
	d.due = cmp.Or(d.due, why)
}

// noteEnd remembers why a goal ends.
func (m *Machine) noteEnd(goal *Command, why *LimitError) {
	goal.endedBy = why
	m.ended = append(m.ended[max(0, len(m.ended)+1-maxPreempted):], goal)
}

// EndedBy returns the limits or the hold that ended a sender's latest goal, or nil.
func (m *Machine) EndedBy(id string) *LimitError {
	for _, c := range slices.Backward(m.ended) {
		if c.From.ID == id {
			return c.endedBy
		}
	}
	return nil
}
