package motion

import (
	"errors"
	"slices"
	"time"
)

// RestTime is how long a stop command waits for the robot to come to rest, if the machine repeats.
const RestTime = 2 * time.Second

// Errors of a stop command that was sent, if the machine repeats.
var (
	ErrNotAtRest = errors.New("the stop was sent, but the robot is not known to be at rest")
	ErrRestarted = errors.New("the stop was sent, but another command moved the robot before it was at rest")
)

// repetition is the state of a machine whose Repeat is set.
type repetition struct {
	resendAt      time.Time // zero: nothing is repeated
	stopRequested bool      // a stop command has been sent, and neither confirmed nor replaced
}

// needsRepeat reports whether the last message for a device must be sent again.
func (m *Machine) needsRepeat(d *device) bool {
	if m.Repeat == 0 || !slices.Contains(m.listed, d.addr) || d.due != "" {
		return false
	}
	return d.motion != nil || d.exposed || m.hasHolds()
}

// scheduleRepeat sets the time of the next Resend. A velocity that may have been interrupted
// becomes a stop, since repeating it could start the robot.
func (m *Machine) scheduleRepeat(now time.Time) {
	i := slices.IndexFunc(m.devices, m.needsRepeat)
	if i < 0 || !m.connected {
		m.resendAt = time.Time{}
		return
	}
	if d := m.devices[i]; d.motion != nil && (!d.certain || d.addr != m.last) {
		d.due = Failure
	}
	if m.resendAt.IsZero() {
		m.resendAt = now.Add(m.Repeat)
	}
}

// resend returns the Resend that is due, if there is one.
func (m *Machine) resend(now time.Time) (a Action, due bool) {
	i := slices.IndexFunc(m.devices, m.needsRepeat)
	if i < 0 || now.Before(m.resendAt) || now.Before(m.haltAt) {
		return Action{}, false
	}
	d := m.devices[i]
	a = Action{Op: Resend, Device: d.addr, Command: d.motion}
	if d.motion != nil {
		a.Reduction = &Reduction{d.motion.Twist, d.motion.limitedBy}
	}
	return a, true
}

// Resent reports the outcome of a Resend. After an error the robot is stopped.
func (m *Machine) Resent(a Action, err error) {
	if err != nil {
		m.device(a.Device).mustStop(Failure)
	}
}

// noteReplacement applies the rules of repetition to a device that was just given a motion or a stop.
func (m *Machine) noteReplacement(now time.Time, d *device, before device) {
	if m.Repeat == 0 {
		return
	}
	m.resendAt = now.Add(m.Repeat)
	d.exposed = true
	if d.motion == nil {
		d.covered = before.covered && before.motion == nil // a stream of stops must not prevent the confirmation
		return
	}
	m.stopRequested = false
	m.answerStops(ErrRestarted, func(c *Command) bool { return c.awaitsRest })
}

// requestRest makes a stop command that is being sent wait for a new confirmation.
func (m *Machine) requestRest(now time.Time, c *Command) {
	if m.Repeat == 0 || c.Scope == Known {
		return
	}
	c.awaitsRest = true
	c.Expires = earlier(c.Expires, now.Add(RestTime))
	m.stopRequested = true
	m.settleAt = time.Time{}
	m.device(c.Device).covered = false
}

// RestOverdue reports whether a stop command has gone unconfirmed, and still outranks the commands that yield.
func (m *Machine) RestOverdue() bool {
	return m.stopRequested && !slices.ContainsFunc(m.stops, func(c *Command) bool { return c.awaitsRest })
}

// rejectOutranked rejects the commands that yield, while another sender is in control.
func (m *Machine) rejectOutranked() {
	outranks := func(c *Command) bool { return c != nil && c.moves() && !c.Yields }
	outranked := m.stopRequested || slices.ContainsFunc(m.queue, outranks) ||
		slices.ContainsFunc(m.devices, func(d *device) bool { return outranks(d.motion) })
	if outranked {
		m.reject(ErrReplaced, func(c *Command) bool { return c.Yields })
	}
}
