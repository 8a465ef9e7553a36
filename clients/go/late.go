package callboard

import "time"

const (
	maxLateness = time.Second
	runWindow   = 1 << 30 // only the welcome of "callboard run" has it
)

// isStepping reports whether a run or a Steps loop paces the notifications. mu is held.
func (c *Client) isStepping() bool {
	return c.unread.window == runWindow || c.lease.inLoop || c.queue.lockstep.Load()
}

// noteTaken records that the program gets an item now. mu is not held.
func (c *Client) noteTaken(it *item) {
	if it.topic != "" {
		c.mu.Lock()
		defer c.mu.Unlock()
		it.sequence.latest.noteTaken(it)
	} else if it.mayBeLate {
		c.warnIfLate(time.Since(it.arrived))
	}
}

// warnIfLate logs the first notification that the program takes late. mu is not held.
func (c *Client) warnIfLate(waited time.Duration) {
	if waited <= maxLateness || c.config.AllowLate {
		return
	}
	c.mu.Lock()
	isNews := !c.wasLate && !c.isStepping()
	c.wasLate = c.wasLate || isNews
	c.mu.Unlock()
	if isNews {
		visibleLogger(c.log).Warn(`this program is too slow for its notifications, and acts on old readings; call Read for the present value, or set Keep: "latest"`,
			"late", waited.Round(100*time.Millisecond))
	}
}
