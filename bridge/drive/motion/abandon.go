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

// abandon ends the plain velocities of a lost sender, whether they run, wait or have yet to arrive.
func (m *Machine) abandon(from sender.Sender) {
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
