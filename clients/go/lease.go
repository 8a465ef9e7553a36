package callboard

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"callboard/subscribe/protocol"
)

const (
	renewInterval = 500 * time.Millisecond
	leaseTerm     = 3300 * time.Millisecond // for which a broker keeps a lease
	leaseBackoff  = 250 * time.Millisecond  // at most, while a reconnect can save the lease
	warnInterval  = 10 * time.Second        // for each robot
)

// Interrupted reports that a velocity of this client has ended, neither by its duration nor by a later
// command of this client. The library does not send it again.
type Interrupted struct{ protocol.Interrupted }

func (*Interrupted) event() {}

// lease keeps the client's velocities running. Client.mu guards it.
type lease struct {
	name     string
	driving  []string // as the broker has last reported; nil until a velocity needs the lease
	warnedAt map[string]time.Time
	inLoop   bool // a live Steps loop runs
}

// noteCommand takes a command that is being sent.
func (l *lease) noteCommand(command Command) {
	if l.driving == nil && command.Name == "velocity" && !command.Detach && !isHalt(command) {
		l.driving = []string{}
	}
}

// keepLease renews the lease until ctx ends.
func (c *Client) keepLease(ctx context.Context) {
	ticker := time.NewTicker(renewInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		c.renew()
		c.mu.Unlock()
	}
}

// renew tells the broker that the program is still there. mu is held.
func (c *Client) renew() {
	if c.lease.driving == nil || !c.canSend() {
		return
	}
	renewal := protocol.Renew{Op: protocol.OpRenew}
	if clock := &c.conn.clock; clock.seconds > 0 {
		renewal.Issued = clock.at(time.Now())
	}
	c.conn.send(renewal)
}

// limitBackoff shortens a wait for the next attempt to connect, while that can keep a robot driving.
func (c *Client) limitBackoff(backoff time.Duration) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.lease.driving) > 0 && time.Since(c.lost) < leaseTerm {
		return min(backoff, leaseBackoff)
	}
	return backoff
}

// endLease stops the client's velocities, without waiting for the rest of a close.
func (c *Client) endLease(conn *connection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lease.driving != nil {
		c.lease.driving = nil
		conn.send(protocol.Renew{Op: protocol.OpRenew, End: true})
	}
}

func (c *Client) takeDriving(conn *connection, text []byte) error {
	var d protocol.Driving
	if err := decode(text, &d, checkDriving); err != nil {
		return err
	}
	return c.locked(conn, func() error {
		if c.lease.driving != nil {
			c.lease.driving = append([]string{}, d.Robots...)
		}
		return nil
	})
}

func (c *Client) takeInterrupted(conn *connection, text []byte) error {
	var i protocol.Interrupted
	if err := decode(text, &i, checkInterrupted); err != nil {
		return err
	}
	return c.locked(conn, func() error {
		c.warnOfInterruption(i.Robot, i.Reason)
		c.keep(conn, item{event: &Interrupted{i}, bytes: len(text)})
		return nil
	})
}

func checkDriving(d *protocol.Driving) error {
	if slices.Contains(d.Robots, "") {
		return errors.New("robots has an empty string; expected names")
	}
	return nil
}

func checkInterrupted(i *protocol.Interrupted) error {
	if i.Robot == "" {
		return errors.New("robot is empty; expected a name")
	}
	return nil
}

// warnOfInterruption logs a velocity that has ended early. mu is held.
func (c *Client) warnOfInterruption(robot, reason string) {
	c.warnOf(robot, "a velocity was interrupted", "reason", reason)
}

// warnOfResult logs the warnings about a velocity, whose result few programs read. mu is held.
func (c *Client) warnOfResult(command Command, result json.RawMessage) {
	if command.Name != "velocity" || len(result) == 0 {
		return
	}
	for _, warning := range protocol.NewRobotResult(command.Robot, result, nil).Warnings {
		c.warnOf(command.Robot, "a robot may not follow its velocity", "reason", warning)
	}
}

// warnOf logs a message about a robot, at most once in warnInterval. mu is held.
func (c *Client) warnOf(robot, message string, attrs ...any) {
	key := robot + " " + message
	if time.Since(c.lease.warnedAt[key]) < warnInterval {
		return
	}
	if c.lease.warnedAt == nil {
		c.lease.warnedAt = map[string]time.Time{}
	}
	c.lease.warnedAt[key] = time.Now()
	visibleLogger(c.log).Warn(message, append([]any{"robot", robot}, attrs...)...)
}
