package callboard

import (
	"context"
	"fmt"
	"sync"

	"callboard/subscribe/protocol"
)

// saver orders the calls of Config.Save, so that an older state never replaces a newer one.
type saver struct {
	mu    sync.Mutex
	err   error              // the first failure
	abort context.CancelFunc // ends the client
}

// save passes the state to Config.Save, and ends the client if that fails. mu is not held.
func (c *Client) save() error {
	if c.config.Save == nil {
		return nil
	}
	c.saver.mu.Lock()
	defer c.saver.mu.Unlock()
	if c.saver.err != nil {
		return c.saver.err
	}
	if err := c.config.Save(c.State()); err != nil {
		c.saver.err = fmt.Errorf("callboard: saving the state: %w", err)
		c.saver.abort()
	}
	return c.saver.err
}

// savedAcks returns the acknowledgements that are due, once a saved state covers them.
func (c *Client) savedAcks(conn *connection, now bool) (due []protocol.Ack, wait bool) {
	due, wait = c.acks(conn, now)
	if len(due) > 0 && c.save() != nil {
		return nil, false
	}
	return due, wait
}

// addEnding adds the sources whose final gap is still queued. Otherwise a later process
// would get neither their remaining notifications nor the gap. mu is held.
func (c *Client) addEnding(state *State) {
	for name, s := range c.ending {
		state.Num[name] = s.handled
		if state.Belief != nil {
			state.Belief.Cursors[name] = protocol.Cursor{Incarnation: s.incarnation[stageHandled], Seq: s.handled}
		}
	}
}
