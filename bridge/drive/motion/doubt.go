package motion

import (
	"errors"
	"time"
)

// ErrInDoubt is the outcome of a Fence that can neither confirm this broker nor find
// a successor. Stops are still sent, since nobody else may be able to send them.
var ErrInDoubt = errors.New("this broker cannot confirm that it still controls the robot, so it only sends stops; check its connection to NATS or the other side of the pair")

// stopOnly rejects everything but stops. A stop precedes the replies: such a Fence is
// slow, and a stream of rejected commands must not delay the stop again and again.
func (m *Machine) stopOnly(now time.Time, err error) Action {
	m.reject(err, func(c *Command) bool { return c.Kind != Stop })
	m.expire(now)
	m.settleAt = now.Add(settleRetry)
	if m.connected {
		if a := m.work(now); a.Op == Halt || a.Op == HaltArms || a.Op == PinJoint || a.Op == Send || a.Op == Recall || a.Op == Resend && a.Command == nil {
			return m.begin(now, a)
		}
	}
	return m.Next(now)
}
