package callboard

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"callboard/subscribe/protocol"
)

// lingering is how long a connection that was replaced waits for the answers
// to its commands and lists.
const lingering = time.Second

// maxUnanswered bounds the hellos without a number that are remembered, and
// unansweredFor for how long each is.
const (
	maxUnanswered = 16
	unansweredFor = 5 * time.Minute
)

// errDoubtful ends a connection whose answers need not hold.
var errDoubtful = errors.New("another broker may have accepted this client without replying; resending hello")

// errUntold ends a connection whose broker does not know all that the client has received.
var errUntold = errors.New("the previous connection delivered more while hello was in flight; resending hello")

// errReplaced ends a connection that another one has replaced.
var errReplaced = errors.New("another connection has replaced this one")

// attach says hello over a connection and attends to it until it ends.
// report is called with nil once the broker has taken this client, and later with
// the reason for the end. That false comes back says that it never did.
func (c *Client) attach(ctx context.Context, conn *connection, a *attempt, report func(error)) (bool, error) {
	tried := c.begin(conn, a)
	defer close(conn.done)
	hello, cancel := context.WithTimeoutCause(ctx, c.config.ConnectTimeout,
		fmt.Errorf("no welcome within %s", c.config.ConnectTimeout))
	defer cancel()
	ended := make(chan struct{})
	stop := context.AfterFunc(hello, func() {
		defer close(ended)
		c.giveUp(conn)
	})
	wait := sync.OnceFunc(func() {
		if !stop() {
			<-ended
		}
	})
	if c.save() != nil { // a hello acknowledges too; run reports the error
		conn.socket.Close()
	}
	var writer sync.WaitGroup
	writer.Go(func() { conn.write(c.savedAcks, c.config.AckDelay) })
	taken := false
	err := c.attend(conn, tried, func() {
		taken = true
		wait()
		report(nil)
	})
	wait()
	if taken {
		c.mu.Lock()
		if conn.failed != nil {
			err = conn.failed
		}
		c.mu.Unlock()
	} else {
		c.giveUp(conn)
		if cause := context.Cause(hello); cause != nil {
			err = fmt.Errorf("broker %s: %w", conn.url, cause)
		}
	}
	c.end(conn, err)
	if errors.Is(err, ErrTakenOver) {
		c.endLease(conn)
	}
	if !taken || !isReplacement(err) {
		conn.close(protocol.GivenUp)
	}
	if taken {
		report(err) // the next connection need not wait for this one's last words
		// Without a close frame, the broker would take the program for killed, and stop its robots.
		conn.drain()
		writer.Wait()
	}
	conn.socket.Close()
	writer.Wait()
	return taken, err
}

// isReplacement reports whether a connection has ended in favour of another. In a move, the
// broker can say so before the welcome on the next connection arrives.
func isReplacement(err error) bool {
	if errors.Is(err, ErrTakenOver) { // by another program
		return false
	}
	var refusal *Error
	return errors.Is(err, errReplaced) || errors.As(err, &refusal) && refusal.Code == protocol.Conflict
}

// begin says hello over conn: first what is in force, then what waits for an
// answer. From here on until the welcome, the connection in use delivers, but
// neither acknowledges nor confirms anything. It returns the highest attachment
// used before this one.
func (c *Client) begin(conn *connection, a *attempt) (tried uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	a.said = true
	conn.began, conn.from = a.began, c.last
	if c.conn == nil && a.move == nil && !a.choice && !c.lost.IsZero() {
		conn.began = c.lost
	}
	hello := protocol.Hello{Op: protocol.OpHello, Client: c.config.Client, Token: c.config.Token, Term: c.terms[conn.url], Clock: true}
	if c.conn == nil && c.publications.lastIDs != nil { // during a move, later readings may take the old connection
		hello.Published = append(slices.Sorted(maps.Values(c.publications.lastIDs)), completeMark)
		hello.Publisher = c.keyPrefix
	}
	hello.Lease = c.lease.name
	hello.Driving = c.lease.driving
	tried = c.attachment
	if tried > 0 && !c.config.Anonymous {
		c.attachment++
		number := c.attachment
		hello.Attachment = &number
	}
	conn.unnumbered = hello.Attachment == nil && !c.config.Anonymous
	if c.session != "" && !c.config.Anonymous {
		hello.Session = c.session
		c.resumeLeg(conn)
		hello.Num = conn.told
		away := append([]string{}, sortedKeys(c.robots.come.away)...) // none is an empty list, not null
		hello.Away = &away
	}
	if !c.config.Anonymous {
		hello.Tasks, hello.Seen = c.tasksOf(), maps.Clone(c.robots.come.seen)
		hello.Belief = c.reportBelief()
	}
	if hello.Belief != nil {
		conn.cursors = hello.Belief.Cursors
	}
	hello.Subscriptions = c.confirmed()
	hello.Blind = len(hello.Subscriptions) > 0
	for _, s := range hello.Subscriptions {
		conn.resuming[s.ID] = true
	}
	conn.send(hello)
	c.next = conn
	for _, id := range sortedKeys(c.entries) {
		if e := c.entries[id]; e.op != nil && !e.ending() {
			e.op.next = true
			e.send(conn)
		}
	}
	c.sayTasks(conn)
	return tried
}

// giveUp ends a connection that was not welcomed. If it was refused, what the
// connection in use, if there still is one, has answered meanwhile counts again,
// and it is sent what only the other one was sent. If not, the hello may have
// arrived: then that broker has this client, by the set that the hello listed,
// and what the connection in use answers to changes is not so. It delivers on,
// but when something is to be changed, hello is said again first.
func (c *Client) giveUp(conn *connection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn.welcomed {
		return
	}
	conn.socket.Close()
	if c.next != conn {
		return
	}
	c.next = nil
	c.publications.wake()
	if conn.unnumbered && !conn.refused && len(c.unanswered) < maxUnanswered {
		c.unanswered = append(c.unanswered, time.Now())
	}
	if c.owed != nil {
		c.queue.force(item{event: c.owed})
		c.owed = nil
	}
	held := c.held
	c.held = nil
	if c.conn != nil && !conn.refused {
		c.conn.doubtful = true
	}
	waits := len(held) > 0
	for _, id := range sortedKeys(c.entries) {
		e := c.entries[id]
		if e.op == nil {
			continue
		}
		e.op.next, waits = false, true
		if c.conn != nil && !c.conn.doubtful && !e.op.current {
			e.op.current = true
			e.send(c.conn)
		}
	}
	if c.conn != nil && c.conn.doubtful && waits {
		c.conn.leave(errDoubtful)
		return
	}
	for _, take := range held {
		take()
	}
	c.drain()
	if c.conn != nil {
		signal(c.conn.wake)
	}
}

// leave ends a connection for a reason of our own, and keeps the lease. Client.mu is held.
func (n *connection) leave(why error) {
	n.failed = fmt.Errorf("broker %s: %w", n.url, why)
	n.close(protocol.GivenUp)
	n.retire()
}

// replace makes conn, which is welcome, the connection in use. mu is held.
func (c *Client) replace(conn *connection) (moved bool) {
	old := c.conn
	c.conn, c.next, c.held, c.owed, c.last = conn, nil, nil, nil, conn.url
	conn.welcomed, conn.attended = true, time.Now()
	if old == nil {
		return false
	}
	if c.retired != nil {
		c.retired.retire()
	}
	c.retired = old
	if old.requests == 0 {
		old.finish()
	} else {
		old.linger = time.AfterFunc(lingering, old.finish)
	}
	return true
}

// end takes conn away; requests on it will not be answered. That it was in
// use is told as Detached, unless a hand-over is under way: then only if that
// fails.
func (c *Client) end(conn *connection, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn.linger != nil {
		conn.linger.Stop()
	}
	for id, r := range c.requests {
		if r.conn == conn {
			r.answer <- answer{err: ErrLost}
			delete(c.requests, id)
		}
	}
	if c.retired == conn {
		c.retired = nil
	}
	if c.conn != conn {
		return
	}
	c.conn, c.held, c.lost = nil, nil, time.Now()
	for _, e := range c.entries {
		if e.op != nil {
			e.op.current = false
		}
	}
	c.loseTasks()
	if c.leaving {
		return
	}
	lost := &Detached{URL: conn.url, Err: err}
	if c.next != nil {
		c.owed = lost
		return
	}
	c.log.Warn("connection lost", "broker", conn.url, "error", err)
	c.queue.force(item{event: lost})
}

// farewell ends a connection on purpose: it waits a second at most for the
// event that the program is handling, and another for the last words.
func (c *Client) farewell(conn *connection) {
	c.endLease(conn)
	wait(c.delivered, time.Second)
	reason := ""
	c.mu.Lock()
	if c.random { // nobody comes back: the broker need not keep anything
		for _, id := range sortedKeys(c.entries) {
			conn.send(protocol.Unsubscribe{Op: protocol.OpUnsubscribe, ID: id})
		}
		reason = protocol.Goodbye
	}
	c.mu.Unlock()
	conn.close(reason)
	wait(conn.done, time.Second)
	conn.socket.Close()
}

// wait waits for ch, but not longer than d.
func wait(ch <-chan struct{}, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ch:
	case <-timer.C:
	}
}
