package callboard

import (
	"context"
	"sync"
	"time"
)

// taskContext is context.WithDeadline, made when a handler first asks for it. Many never
// do, and are spared its timer.
type taskContext struct {
	parent   context.Context // has no deadline
	deadline time.Time

	mu        sync.Mutex
	made      context.Context // nil: not yet
	stop      context.CancelFunc
	cancelled bool
}

func (c *taskContext) get() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.made == nil {
		if c.made, c.stop = context.WithDeadline(c.parent, c.deadline); c.cancelled {
			c.stop()
		}
	}
	return c.made
}

func (c *taskContext) cancel() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cancelled = true; c.made != nil {
		c.stop()
	}
}

// Deadline, Done, Err and Value implement context.Context.
func (c *taskContext) Deadline() (time.Time, bool) { return c.deadline, true }

func (c *taskContext) Done() <-chan struct{} { return c.get().Done() }

func (c *taskContext) Err() error { return c.get().Err() }

func (c *taskContext) Value(key any) any { return c.get().Value(key) }
