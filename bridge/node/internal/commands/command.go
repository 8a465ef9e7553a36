package commands

import (
	"context"
	"sync"

	"callboard/subscribe/protocol"
)

// commands counts the commands to this broker's robots that are under way.
type commands struct {
	mu      sync.Mutex
	running int
	drains  int           // calls of Drain that have not resumed
	none    chan struct{} // closed when running comes to 0; nil: it is
}

// begin counts one, unless none may begin.
func (c *commands) begin() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.drains > 0 {
		return false
	}
	if c.running++; c.running == 1 {
		c.none = make(chan struct{})
	}
	return true
}

func (c *commands) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running--; c.running == 0 {
		close(c.none)
		c.none = nil
	}
}

// drain adds to drains, and returns none.
func (c *commands) drain(more int) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drains += more
	return c.none
}

// command carries a command to a robot of this broker.
func (rt *Router) command(ctx context.Context, m protocol.Command) (any, error) {
	if !rt.commands.begin() {
		return nil, &protocol.Problem{Code: protocol.Unavailable, Message: "the other side of the pair is taking over; send the command there"}
	}
	defer rt.commands.end()
	return rt.Robots.Command(ctx, m)
}

// Drain waits until the commands under way are answered, or ctx ends. Later ones are
// refused until resume is called.
func (rt *Router) Drain(ctx context.Context) (resume func()) {
	if none := rt.commands.drain(1); none != nil {
		select {
		case <-none:
			_ = rt.Confirm(ctx) // answers to those with a key wait for the store; in vain, they are lost
		case <-ctx.Done():
		}
	}
	return func() { rt.commands.drain(-1) }
}
