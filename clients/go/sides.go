package callboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"callboard/internal/deadline"
	"callboard/subscribe/protocol"
)

// maxSides bounds the URLs of pairs of brokers that are remembered, and how many a
// welcome may name.
const maxSides = 64

// sides are where a pair of brokers is, as its last welcome has said.
type sides struct {
	urls    []string
	current string // the one that the client hangs on, or did last
}

// others are the sides that the client does not hang on.
func (s sides) others() []string {
	return slices.DeleteFunc(slices.Clone(s.urls), func(url string) bool { return url == s.current })
}

// sideWait is how long a client that has lost one side of a pair waits for the
// other, to which it listens, to be active before it looks for any broker.
const sideWait = 500 * time.Millisecond

// sideRest is how long after it has left a side the client begins to listen there.
const sideRest = 10 * time.Millisecond

// errOldTerm ends a connection with a side that does not know yet that it has been
// replaced.
var errOldTerm = errors.New("this broker is no longer the active side of its pair")

// meetSides takes what a welcome says of a pair. mu is held.
func (c *Client) meetSides(conn *connection, w *protocol.Welcome) error {
	if w.Term < c.terms[conn.url] && w.Term > 0 {
		return fmt.Errorf("broker %s: term %d after %d: %w", conn.url, w.Term, c.terms[conn.url], errOldTerm)
	}
	conn.sides = nil
	for _, s := range w.Sides[:min(len(w.Sides), maxSides/2)] {
		if url, err := BrokerURL(s.URL); err == nil {
			conn.sides = append(conn.sides, url)
		}
	}
	c.inTerm(conn, w.Term)
	c.sides = sides{conn.sides, conn.url}
	signal(c.sided)
	return nil
}

// inTerm notes in which term the client is served. mu is held.
func (c *Client) inTerm(conn *connection, term uint64) {
	if term == 0 {
		return
	}
	if len(c.terms) > maxSides-len(conn.sides) {
		clear(c.terms)
	}
	for _, url := range append([]string{conn.url}, conn.sides...) {
		c.terms[url] = max(term, c.terms[url])
	}
}

// takeHeartbeat takes the term in which what follows is said.
func (c *Client) takeHeartbeat(conn *connection, text []byte) error {
	var h protocol.Heartbeat
	if err := decode(text, &h, func(*protocol.Heartbeat) error { return checkTerm(h.Term) }); err != nil {
		return err
	}
	return c.locked(conn, func() error {
		conn.clock.observe(h.Clock, time.Now())
		c.inTerm(conn, h.Term)
		return nil
	})
}

// watch keeps a connection with each side of a pair that the client does not hang
// on, until ctx ends: when one becomes active, the client goes there at once.
func (c *Client) watch(ctx context.Context) {
	for before := (sides{}); ; {
		c.mu.Lock()
		now := c.sides
		c.mu.Unlock()
		left := slices.Contains(now.others(), before.current)
		before = now
		watching, stop := context.WithCancel(ctx)
		done := make(chan struct{})
		go func() {
			defer close(done)
			if left { // that side is not ready yet, and what has waited at this one comes first
				deadline.Pause(watching, sideRest)
			}
			c.listenAt(watching, now.others())
		}()
		for same := true; same; {
			select {
			case <-c.sided:
				c.mu.Lock()
				same = slices.Equal(c.sides.others(), now.others())
				c.mu.Unlock()
			case <-ctx.Done():
				same = false
			}
		}
		stop()
		<-done
		if ctx.Err() != nil {
			return
		}
	}
}

// listenAt listens at the first of sides, which are those that the client does not
// hang on: of a pair it is the only one.
func (c *Client) listenAt(ctx context.Context, others []string) {
	if len(others) == 0 {
		<-ctx.Done()
		return
	}
	for wait := c.config.BackoffMin; ctx.Err() == nil; wait = min(2*wait, c.config.BackoffMax) {
		began := time.Now()
		err := c.listen(ctx, others[0])
		if time.Since(began) > 2*wait {
			wait = c.config.BackoffMin
		}
		if ctx.Err() == nil {
			c.log.Debug("cannot monitor the other side of the pair", "url", others[0], "error", err)
		}
		deadline.Pause(ctx, wait)
	}
}

// listen waits until a side is active, and moves there over the same connection.
func (c *Client) listen(ctx context.Context, url string) error {
	conn, err := c.dial(ctx, url)
	if err != nil {
		return err
	}
	defer c.listening.Store(false)
	stop := context.AfterFunc(ctx, func() { conn.socket.Close() })
	err = c.awaitActive(conn)
	if !stop() || err != nil {
		conn.socket.Close()
		return cmp.Or(err, ctx.Err())
	}
	open := make(chan *connection, 1)
	open <- conn
	err = c.moveTo(ctx, url, open)
	select {
	case <-open: // it was not needed
		conn.socket.Close()
	default:
	}
	return err
}

// awaitActive asks a side which one is active, and reads until it says that it is.
func (c *Client) awaitActive(conn *connection) error {
	conn.silence = 0 // it says little; whether it lives, the broker asks
	defer func() { conn.silence = c.config.ConnectTimeout }()
	c.mu.Lock()
	hello, err := encode(protocol.Hello{Op: protocol.OpHello, Token: c.config.Token, Standby: true, Term: c.terms[conn.url]})
	c.mu.Unlock()
	if err != nil {
		return err
	}
	if err := conn.writeAll([]outgoing{{text: hello}}); err != nil {
		return err
	}
	for {
		message, err := conn.read()
		if err != nil {
			return err
		}
		var m protocol.Active
		op, err := operation(message.text)
		if err != nil {
			return err
		}
		if c.listening.Store(true); op != protocol.OpActive {
			continue // a newer broker may know more than this library
		}
		if err := json.Unmarshal(message.text, &m); err != nil {
			return err
		}
		c.mu.Lock()
		newer := m.Term >= c.terms[conn.url]
		c.mu.Unlock()
		if newer {
			c.log.Info("the other side of the pair is now active", "url", conn.url, "term", m.Term)
			return nil
		}
	}
}
