package callboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"callboard/subscribe/protocol"
)

// requestPrefix begins the ids of commands and lists, which share the ids of
// subscriptions in replies and errors.
const requestPrefix = "~"

// request is a command or list that waits for its reply.
type request struct {
	call
	unlisted []string    // of its reply
	answer   chan answer // cap 1
}

// Command sends a command to a robot and returns the result (JSON, may be
// empty). It waits for a broker, and behind earlier commands, until its TTL ends. A stop, a hold
// or a velocity of 0 goes at once, and cancels the waiting motions of its robots.
// A connection that is lost before the answer
// is ErrLost, since a command is never sent twice; unless it has a Key: then it is
// carried out once, over as many connections as it takes.
func (c *Client) Command(ctx context.Context, command Command) (json.RawMessage, error) {
	if err := checkCommand(command); err != nil {
		return nil, err
	}
	command.Op, command.Issued = protocol.OpCommand, 0
	if command.Key == "" {
		return c.request(ctx, commandMessage(command))
	}
	result, err := c.commandOnce(ctx, command)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.warnOfResult(command, result)
	return result, err
}

func commandMessage(command Command) func(id string) any {
	return func(id string) any {
		command.Op = protocol.OpCommand
		command.ID = id
		return command
	}
}

// LimitedBy returns the rules that reduced a velocity, given the result of its Command.
// It returns nil if the velocity was sent unchanged.
func LimitedBy(result json.RawMessage) []string { return protocol.LimitedBy(result) }

// List asks for "robots", "brokers" or "subscriptions": JSON, as GET
// /api/robots and its kin give it.
func (c *Client) List(ctx context.Context, what string) (json.RawMessage, error) {
	list, _, err := c.ListPartial(ctx, what)
	return list, err
}

// ListPartial is List, and also returns the brokers whose part is missing because they did not answer in time.
func (c *Client) ListPartial(ctx context.Context, what string) (list json.RawMessage, unlisted []string, err error) {
	for {
		r, err := c.startRequest(func(id string) any {
			return protocol.List{Op: protocol.OpList, ID: id, What: what}
		})
		if err == nil {
			list, err = c.awaitReply(ctx, r)
		}
		if err == nil {
			return list, r.unlisted, nil
		}
		if !errors.Is(err, ErrLost) { // else ask again, which does no harm
			return nil, nil, err
		}
	}
}

// request sends a message once attached and waits for its reply.
func (c *Client) request(ctx context.Context, message func(id string) any) (json.RawMessage, error) {
	r, err := c.startRequest(message)
	if err != nil {
		return nil, err
	}
	return c.awaitReply(ctx, r)
}

// startRequest gives a message its place in the client's order.
func (c *Client) startRequest(message func(id string) any) (*request, error) {
	r := c.newRequest(message)
	return r, c.addRequest(r)
}

func (c *Client) newRequest(message func(id string) any) *request {
	r := &request{answer: make(chan answer, 1)}
	r.id = requestPrefix + strconv.FormatUint(c.lastID.Add(1), 10)
	r.issued = time.Now()
	r.fail = func(err error) { c.finishRequest(r.id, answer{err: err}) }
	r.message = message(r.id)
	return r
}

func (c *Client) awaitReply(ctx context.Context, r *request) (json.RawMessage, error) {
	defer c.queue.useReserve()()
	select {
	case a := <-r.answer:
		return a.result, a.err
	case <-ctx.Done():
		c.mu.Lock()
		defer c.mu.Unlock()
		c.finishRequest(r.id, answer{err: ctx.Err()})
		if r.conn == nil {
			return nil, fmt.Errorf("callboard: waiting for a broker: %w", ctx.Err())
		}
		return nil, fmt.Errorf("callboard: waiting for the broker's reply: %w", ctx.Err())
	}
}

// addRequest sends a request, or queues it.
func (c *Client) addRequest(r *request) error {
	if err := checkSize(r.message); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return c.closedError()
	}
	c.requests[r.id] = r
	c.addCall(&r.call)
	return nil
}

// reply is protocol.Reply, whose result is the program's.
type reply struct {
	ID     string              `json:"id"`
	Key    string              `json:"key"`
	OK     *bool               `json:"ok"`
	Result json.RawMessage     `json:"result"`
	Error  *protocol.ErrorInfo `json:"error"`

	Unlisted []string `json:"unlisted"`
}

// takeReply answers an unsubscribe, command or list.
func (c *Client) takeReply(conn *connection, text []byte) error {
	var r reply
	if err := decode(text, &r, checkReply); err != nil {
		return err
	}
	if r.Key != "" {
		return c.takeAnswer(conn, &r)
	}
	a := answer{result: r.Result, unlisted: r.Unlisted}
	if !*r.OK {
		a.err = r.problem()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.noteAnswer(conn, r.ID, "")
	if c.finishRequest(r.ID, a) || c.conn != conn {
		return c.current(conn)
	}
	if c.inquiries.index(r.ID) >= 0 {
		return c.answerInquiry(r.ID, a)
	}
	if isPublication(r.ID) {
		return c.takePublished(r.ID, a.err)
	}
	return c.settle(func() {
		if e := c.entries[r.ID]; e != nil && e.ending() {
			// not_found is what was asked for, too.
			c.remove(r.ID)
			e.finish(answer{})
		}
	})
}

// finishRequest answers a command or list; false if there is none. A
// connection that was kept for it alone ends. mu is held.
func (c *Client) finishRequest(id string, a answer) bool {
	r := c.requests[id]
	if r == nil {
		return false
	}
	delete(c.requests, id)
	c.withdraw(&r.call)
	r.unlisted = a.unlisted
	r.answer <- a
	c.warnOfResult(r.command(), a.result)
	if a.err != nil {
		c.noteFailure(&r.call, a.err)
	}
	if r.conn == nil {
		return true
	}
	if r.conn.requests--; r.conn.requests == 0 && c.conn != r.conn {
		r.conn.finish()
	}
	return true
}

// closedError answers calls after the end. mu is held.
func (c *Client) closedError() error { return closedBy(c.err) }

// closedBy returns ErrClosed with its cause, which may be nil.
func closedBy(cause error) error {
	if cause != nil {
		return fmt.Errorf("%w: %w", ErrClosed, cause)
	}
	return ErrClosed
}

// checkSize refuses what the broker would close the connection for.
func checkSize(message any) error {
	text, err := encode(message)
	if err != nil {
		return err
	}
	return checkLength(text)
}

func checkLength(text []byte) error {
	if len(text) > protocol.MaxMessage {
		return fmt.Errorf("callboard: the message is %d bytes, the limit is %d", len(text), protocol.MaxMessage)
	}
	return nil
}
