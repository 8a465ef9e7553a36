package scaletest

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

// client counts the events that it receives. Unlike a library's client, it never reconnects.
type client struct {
	socket     *websocket.Conn
	subscribed chan struct{}
	failed     chan error
	away       atomic.Int64
	blind      atomic.Int64 // messages with the cause away
}

// connect spreads clients over the brokers.
func (n network) connect(tb testing.TB, count int) (all []*client) {
	dialer := websocket.Dialer{Subprotocols: []string{protocol.Subprotocol}}
	for i := range count {
		socket, _, err := dialer.Dial("ws"+strings.TrimPrefix(n[i%len(n)].URL, "http")+"/ws", nil)
		check(tb, err)
		tb.Cleanup(func() { socket.Close() })
		check(tb, socket.WriteJSON(protocol.Hello{Op: protocol.OpHello, Client: fmt.Sprint("c", i)}))
		c := &client{socket: socket, subscribed: make(chan struct{}, 1<<16), failed: make(chan error, 1)}
		go func() { c.failed <- c.read() }()
		all = append(all, c)
	}
	return all
}

func (c *client) read() error {
	for {
		var m struct {
			Op, State, Message string
			Causes             []protocol.BlindCause
		}
		if err := c.socket.ReadJSON(&m); err != nil {
			return err
		}
		switch {
		case m.Op == protocol.OpError:
			return fmt.Errorf("the broker answered: %s", m.Message)
		case m.Op == protocol.OpSubscribed:
			c.subscribed <- struct{}{}
		case m.Op == protocol.OpRobot && m.State == protocol.RobotAway:
			c.away.Add(1)
		case slices.ContainsFunc(m.Causes, func(c protocol.BlindCause) bool { return c.Cause == protocol.RobotAway }):
			c.blind.Add(1)
		}
	}
}

// subscribe sends subscriptions, and waits for their answers.
func (c *client) subscribe(subs ...protocol.Subscription) error {
	for _, sub := range subs {
		if err := c.socket.WriteJSON(protocol.Subscribe{Op: protocol.OpSubscribe, Subscription: sub}); err != nil {
			return err
		}
	}
	for range subs {
		select {
		case <-c.subscribed:
		case err := <-c.failed:
			return err
		}
	}
	return nil
}
