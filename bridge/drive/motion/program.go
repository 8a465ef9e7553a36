package motion

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"callboard/bridge/drive/sender"
)

// ErrProgramEnded rejects a velocity that needs the lease of a program which has ended.
var ErrProgramEnded = errors.New("its program has ended, or has lost its connection")

// NeedsProgram reports whether c is a velocity that lasts only while its program has a lease.
func (c *Command) NeedsProgram() bool {
	return c != nil && c.Kind == Velocity && c.From.Program != "" && !c.Detached && !c.From.Tied
}

// ownerOf identifies a sender across its connections, as far as that is possible.
func ownerOf(from sender.Sender) string { return cmp.Or(from.Program, from.ID) }

// leaseEnd returns when the lease that c needs will end, or zero if its program has ended.
func (m *Machine) leaseEnd(c *Command) time.Time {
	if m.LeaseEnd == nil {
		return time.Time{}
	}
	return m.LeaseEnd(c.From.Program)
}

// leaseFault returns why c must not run, or "".
func (m *Machine) leaseFault(now time.Time, c *Command) Reason {
	if !c.NeedsProgram() {
		return ""
	}
	switch end := m.leaseEnd(c); {
	case end.IsZero():
		return Disconnect
	case !now.Before(end):
		return Lapsed
	}
	return ""
}

// NoteWait restarts the command timeout of a program's velocity at the end of a wait for the robot.
// That may be in the future. The zero time ends a wait that has lasted until now.
func (m *Machine) NoteWait(now time.Time, program string, end time.Time) {
	for _, d := range m.devices {
		c := d.motion
		if !c.NeedsProgram() || c.From.Program != program || !c.timeout || c.Untimed || d.due != "" {
			continue
		}
		switch {
		case !end.IsZero():
			c.waitEnd = end
		case c.waitEnd.After(now):
			c.waitEnd = now
		default:
			continue
		}
		if c.waitEnd.Before(c.startedAt) {
			c.waitEnd = c.startedAt
		}
		c.latest = c.waitEnd.Add(m.CommandTimeout)
		c.endAt(time.Time{})
	}
}

// velocityEnd is how the latest velocity of a sender has ended.
type velocityEnd struct {
	velocity *Command
	reason   Reason
	by       sender.Sender // of the command that has ended it, if one has
	isStop   bool          // that command is a stop
	rules    []string      // whose limits were in force
}

func (m *Machine) endOf(d *device) velocityEnd {
	end := velocityEnd{velocity: d.motion, reason: cmp.Or(d.due, Preempted), rules: rulesOf(m.limits)}
	if c := m.lastCommand; c != nil {
		end.by = c.From
		end.isStop = c.Kind == Stop
	}
	return end
}

// noteVelocityEnd precedes the replacement of a device's motion.
func (m *Machine) noteVelocityEnd(d *device) {
	if d.motion == nil || d.motion.Kind != Velocity || d.motion.From.Tied {
		return
	}
	owner := ownerOf(d.motion.From)
	ends := slices.DeleteFunc(m.velocityEnds, func(e velocityEnd) bool { return ownerOf(e.velocity.From) == owner })
	m.velocityEnds = append(ends[max(0, len(ends)+1-maxPreempted):], m.endOf(d))
}

// latestVelocity returns whether a sender has a running velocity, and otherwise the end of its latest, or nil.
func (m *Machine) latestVelocity(owner string) (isRunning bool, end *velocityEnd) {
	if i := slices.IndexFunc(m.velocityEnds, func(e velocityEnd) bool { return ownerOf(e.velocity.From) == owner }); i >= 0 {
		end = &m.velocityEnds[i]
	}
	for _, d := range m.devices {
		switch c := d.motion; {
		case c == nil || c.Kind != Velocity || ownerOf(c.From) != owner:
		case d.due != "":
			end = new(m.endOf(d))
		case c.limitedBy != nil && c.Twist == Twist{}: // it stays reduced when the limit ends
			end = &velocityEnd{velocity: c, reason: Limited, rules: c.limitedBy}
		case c.NeedsProgram():
			return true, nil
		default:
			end = &velocityEnd{velocity: c, reason: Preempted, by: c.From} // it has replaced any leased one
		}
	}
	return false, end
}

// VelocityOf describes a program's latest velocity. interruption is "" unless that has ended,
// neither by its duration nor by a command of the program.
func (m *Machine) VelocityOf(program string) (isRunning bool, interruption string, isKnown bool) {
	isRunning, end := m.latestVelocity(program)
	if end == nil {
		return isRunning, "", isRunning
	}
	return false, end.interruption(), true
}

func (e *velocityEnd) interruption() string {
	switch e.reason {
	case Deadline:
		return ""
	case Preempted, Requested, BeforeGoal:
		if ownerOf(e.by) == ownerOf(e.velocity.From) {
			return ""
		}
		if e.isStop {
			return cmp.Or(e.by.Name, "another client") + " stopped the robot"
		}
		return "a command of " + cmp.Or(e.by.Name, "another client") + " replaced it"
	case Timeout:
		return "the robot's command_timeout has passed"
	case Disconnect:
		return "the program's connection was lost"
	case Lapsed:
		return "the robot's broker did not hear of the program for 3 s; the program or its broker was blocked or unreachable"
	case Silence:
		return "the simulator's readings stopped, so its duration ended by real time"
	case Reconnect:
		return "the connection to the robot was lost"
	case Shutdown, Takeover:
		return "the robot's broker has shut down, reloaded the robot or handed it over"
	case Limited, Unknown:
		return "a limit stopped the robot (rule " + cmp.Or(strings.Join(e.rules, ", "), "no longer in force") + ")"
	case Held:
		return "the robot was held"
	}
	return "a message to the robot failed"
}

// Succeed takes over the unconfirmed stops of the robot's ended machine, which may have no record.
// Call it before Connected.
func (m *Machine) Succeed(old *Machine) {
	for _, d := range old.devices {
		if d.exposed && !d.guided && !d.motion.hasOwnBound() {
			m.devices = append(m.devices, &device{addr: d.addr, due: d.due, exposed: true, carried: true})
		}
	}
}

// dropForeignDevices forgets the carried devices that the robot no longer has, since no stop could reach them.
func (m *Machine) dropForeignDevices() {
	m.devices = slices.DeleteFunc(m.devices, func(d *device) bool { return d.carried && !slices.Contains(m.listed, d.addr) })
	for _, d := range m.devices {
		d.carried = false
	}
}
