package callboard

import (
	"errors"
	"reflect"
	"slices"

	"callboard/subscribe/protocol"
)

// BlindCause is a missing input and the robots that lack it.
type BlindCause = protocol.BlindCause

// Blind reports that the robots for which some subscriptions lack an input have changed. Causes
// is their whole new state, and is empty if they lack nothing. The program must not change it.
type Blind struct{ protocol.Blind }

func (*Blind) event() {}

// Blind returns the robots for which a subscription lacks an input, as the broker last
// reported them. The program must not change the result.
func (c *Client) Blind(id string) []BlindCause {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[id]; e != nil {
		return e.blind
	}
	return nil
}

func checkBlind(b *protocol.Blind) error {
	if slices.Contains(b.IDs, "") {
		return errors.New("ids has an empty entry; expected strings")
	}
	if slices.ContainsFunc(b.Causes, func(c BlindCause) bool { return c.Cause == "" || slices.Contains(c.Robots, "") }) {
		return errors.New("causes has an invalid entry; expected objects with cause and robots")
	}
	return nil
}

// takeBlind reports a state to the program for those subscriptions that had another. mu is held.
func (c *Client) takeBlind(conn *connection, b protocol.Blind, size int) {
	b.IDs = slices.DeleteFunc(b.IDs, func(id string) bool {
		e := c.entries[id]
		return e == nil || !e.confirmed || e.ending() || len(e.blind)+len(b.Causes) == 0 || reflect.DeepEqual(e.blind, b.Causes)
	})
	if len(b.IDs) == 0 {
		return
	}
	if c.tell(conn, item{event: &Blind{protocol.Blind{Op: b.Op, IDs: slices.Clone(b.IDs), Causes: b.Causes}}, bytes: size}); conn.failed == nil {
		for _, id := range b.IDs {
			c.entries[id].blind = b.Causes
		}
	}
}
