package overlay

import (
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/subscribe/protocol"
)

// TestSeen: however few messages a connection brings before it breaks, a client that keeps
// versions is told each loss once, in the order in which they happened.
func TestSeen(t *testing.T) {
	want := []string{"r3 overflow", "r2 away", "r2 up", "r1 overflow", "r3 away", "r3 up"}
	for first := range len(want) { // messages of the first connection
		for later := 1; later <= len(want); later++ {
			c := seer{b: newBroker(t, api.Config{ID: "b1"}), now: api.Instant(api.Second), seen: protocol.Versions{}, away: map[string]bool{}}
			c.step(&api.Start{})
			c.happen("r1 up", "r2 up", "r3 up", "r2 overflow")
			c.hello(first)
			c.happen(want...)
			for range len(want) + 1 {
				c.hello(later)
			}
			if diff := cmp.Diff(want, c.told); diff != "" {
				t.Fatalf("%d messages, then %d each time: %s", first, later, diff)
			}
		}
	}
}

// seer is a client whose connections bring only so many messages about robots.
type seer struct {
	b       *Broker
	now     api.Instant
	conn    api.Conn
	left    int
	session string
	seen    protocol.Versions
	away    map[string]bool
	told    []string
}

func (c *seer) happen(events ...string) {
	for _, event := range events {
		robot, state := protocol.SplitAwayName(event)
		c.step(&api.RobotState{Robot: robot, State: state, Since: c.now})
	}
}

func (c *seer) hello(brings int) {
	c.step(&api.Disconnected{Conn: c.conn})
	c.conn, c.left = c.conn+1, brings
	c.step(&api.Hello{Conn: c.conn, Client: "c", Session: c.session, Seen: maps.Clone(c.seen), Away: new(base.SortedKeys(c.away)),
		Subscriptions: []*api.Subscription{{Subscription: protocol.Subscription{ID: "a", Condition: "x"}}}})
}

func (c *seer) step(in api.Input) {
	c.now += 1000
	c.b.Step(c.now, in)
	var answers []api.Input
	for _, out := range c.b.Outputs() {
		switch o := out.(type) {
		case *api.Install:
			answers = append(answers, &api.Installed{Handle: o.Handle, Set: o.Set})
		case *api.Send:
			c.take(o.Message)
		}
	}
	for _, answer := range answers {
		c.step(answer)
	}
}

func (c *seer) take(message any) {
	switch m := message.(type) {
	case *protocol.Welcome:
		c.session = m.Session
	case *protocol.Seen:
		if c.left--; c.left >= 0 {
			maps.Copy(c.seen, m.Seen)
		}
	case *protocol.Robot:
		if c.left--; c.left < 0 {
			return
		}
		maps.Copy(c.seen, m.Seen)
		c.told = append(c.told, m.Robot+" "+m.State)
		if delete(c.away, m.Robot); m.State == protocol.RobotAway {
			c.away[m.Robot] = true
		}
	}
}
