package motion

import (
	"cmp"
	"errors"
	"slices"

	"callboard/bridge/drive/sender"
)

// maxAbandoned bounds the lost senders whose velocities are refused if they arrive late.
const maxAbandoned = 64

// ErrAbandoned rejects a velocity without a duration whose sender is gone.
var ErrAbandoned = errors.New("it has no duration, and the connection that sent it was lost")

// Abandon ends the plain velocities of a lost sender, whether they run, wait or have yet to arrive.
func (m *Machine) Abandon(from sender.Sender) {
	if !slices.Contains(m.abandoned, from) {
		m.abandoned = append(m.abandoned[max(0, len(m.abandoned)+1-maxAbandoned):], from)
	}
	m.reject(ErrAbandoned, m.isAbandoned)
	for _, d := range m.devices {
		if m.isAbandoned(d.motion) {
			d.due = cmp.Or(d.due, Disconnect)
			d.exposed = true // so the stop is repeated until it is confirmed
			d.covered = false
		}
	}
}

func (m *Machine) isAbandoned(c *Command) bool {
	return c != nil && c.plain && slices.ContainsFunc(m.abandoned, func(lost sender.Sender) bool {
		return lost.ID == c.From.ID && c.Number <= lost.Abandons
	})
}

// Succeed takes over the plain velocities of the robot's ended machine, so that the loss of a sender still
// ends them, and its unconfirmed stops, which may have no record. Call it before Connected.
func (m *Machine) Succeed(old *Machine) {
	m.abandoned = slices.Clone(old.abandoned)
	for _, d := range old.devices {
		isPlain := d.motion != nil && d.motion.plain && !d.motion.bounded()
		if isPlain || d.unconfirmed() && d.motion == nil {
			m.devices = append(m.devices, &device{addr: d.addr, motion: d.motion, due: d.due, exposed: d.exposed, carried: true})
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
