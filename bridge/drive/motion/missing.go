package motion

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"callboard/player"
)

// ErrUnreached marks a stop that has reached all devices but those of an unreachable port.
var ErrUnreached = errors.New("a device is unreachable")

// absence is the state of the robot's devices that the connection lacks. Their stops are deferred.
type absence struct {
	missing     []player.Addr // they can move the robot
	missingArms []player.Addr
	deferred    []player.Addr // of missing: a stop waits for them

	isDeferralUnrecorded bool
}

// SetMissing precedes Connected, with the devices that the connection lacks. The deferred stops of all others become due.
func (m *Machine) SetMissing(devices, arms []player.Addr) {
	for _, a := range m.deferred {
		if !slices.Contains(devices, a) {
			m.device(a).awaitsListing = true
		}
	}
	for _, part := range m.deferredParts() {
		m.arms.set(part, partStopDue)
	}
	m.deferred = slices.DeleteFunc(m.deferred, func(a player.Addr) bool { return !slices.Contains(devices, a) })
	m.missing = devices
	m.missingArms = arms
}

// stopReturned makes the deferred stops due whose devices the new connection lists.
func (m *Machine) stopReturned() {
	for _, d := range m.devices {
		if d.awaitsListing && slices.Contains(m.listed, d.addr) {
			d.awaitsListing = false
			d.due = cmp.Or(d.due, Reconnect)
			d.exposed = true
			d.guided = m.isGuide(d.addr)
		}
	}
}

// stopMissing makes a stop due for the missing devices. Each may be a guide with a goal from anybody.
func (m *Machine) stopMissing(why Reason) {
	for _, a := range m.missing {
		d := m.device(a)
		isIdleJoint := a.Interf == player.InterfacePosition1D && d.motion == nil && !slices.Contains(m.deferred, a) // see widen
		if !isIdleJoint {
			d.due = cmp.Or(d.due, why)
		}
	}
}

// deferStops sets aside the due stops that cannot be sent, and notes them in the commands that await them.
func (m *Machine) deferStops(now time.Time) {
	var unreached []player.Addr
	for _, d := range m.devices {
		if d.due == "" || !slices.Contains(m.missing, d.addr) {
			continue
		}
		if d.motion != nil {
			m.replace(now, d.addr, nil)
		}
		*d = device{addr: d.addr, neutral: true, certain: true}
		unreached = append(unreached, d.addr)
		if !slices.Contains(m.deferred, d.addr) {
			m.deferred = append(m.deferred, d.addr)
			m.isDeferralUnrecorded = true
		}
	}
	for _, part := range m.arms.inState(partStopDue) {
		if slices.Contains(m.missingArms, part.Device) {
			m.ArmNotStopped(part)
			unreached = append(unreached, part.Device)
		}
	}
	for _, c := range m.stops {
		c.unreached = append(c.unreached, unreached...)
	}
}

// deferredParts returns the parts whose stops wait for a missing arm.
func (m *Machine) deferredParts() []ArmPart {
	return slices.DeleteFunc(m.arms.inState(partUnstopped), func(part ArmPart) bool { return !slices.Contains(m.missingArms, part.Device) })
}

// Deferred returns the missing devices for which a stop waits. An arm may be listed repeatedly.
func (m *Machine) Deferred() []player.Addr {
	all := slices.Clone(m.deferred)
	for _, part := range m.deferredParts() {
		all = append(all, part.Device)
	}
	return all
}

// Unreached returns the missing devices that a Stop was also for. Call it after the Reply.
func (c *Command) Unreached() []player.Addr { return c.unreached }
