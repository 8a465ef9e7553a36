package motion

import (
	"cmp"
	"errors"
	"time"
)

// ErrServerSilent is the outcome of a Fence while Machine.SilentSince is set. Only stops are sent.
var ErrServerSilent = errors.New("the server does not read its commands")

func (m *Machine) silentSince() time.Time {
	if m.SilentSince == nil {
		return time.Time{}
	}
	return m.SilentSince()
}

func (m *Machine) isServerSilent() bool { return !m.silentSince().IsZero() }

// stopUnreadMotions ends the motions that were sent before the server's silence was recognised.
// They wait in its socket, and would otherwise start long after their expiry.
func (m *Machine) stopUnreadMotions() {
	since := m.silentSince()
	if since.IsZero() {
		return
	}
	for _, d := range m.devices {
		if d.motion != nil && !d.motion.startedAt.Before(since) {
			d.due = cmp.Or(d.due, Failure)
		}
	}
}
