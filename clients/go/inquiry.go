package callboard

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"callboard/subscribe/protocol"
)

const (
	brokerCheck = 100 * time.Millisecond // how often an overdue inquiry checks that the client has a broker
	minOutage   = time.Second            // a shorter one, as in a move, ends no wait
)

// inquiry is a read or wait request. Repeating one is harmless, so it bypasses the command queue, and
// is sent again after each welcome until it is answered.
type inquiry struct {
	id      string
	message func(id string, attachment uint64) any
	answer  chan answer // cap 1
	wasSent bool        // guarded by Client.mu
}

// inquiries are the unanswered ones. Client.mu guards them.
type inquiries struct {
	open       []*inquiry // oldest first
	attachment uint64     // counts the client's connections
	createdAt  time.Time  // the start of the outage before the first connection
	closed     error      // the answer to all of them once the client is ending
}

func (all *inquiries) send(q *inquiry, conn *connection) {
	conn.send(q.message(q.id, all.attachment)) // startInquiry has encoded it once
	q.wasSent = true
}

// resend starts a connection.
func (all *inquiries) resend(conn *connection) {
	all.attachment++
	for _, q := range all.open {
		all.send(q, conn)
	}
}

// finish answers an inquiry, if it is still open.
func (all *inquiries) finish(id string, a answer) {
	if i := all.index(id); i >= 0 {
		all.open[i].answer <- a
		all.open = slices.Delete(all.open, i, i+1)
	}
}

func (all *inquiries) index(id string) int {
	return slices.IndexFunc(all.open, func(q *inquiry) bool { return q.id == id })
}

// startInquiry sends a request, or keeps it for the next connection.
func (c *Client) startInquiry(message func(id string, attachment uint64) any) (*inquiry, error) {
	q := &inquiry{
		id:      requestPrefix + strconv.FormatUint(c.lastID.Add(1), 10),
		message: message,
		answer:  make(chan answer, 1),
	}
	if err := checkSize(message(q.id, maxNumber)); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inquiries.closed != nil {
		return nil, c.inquiries.closed
	}
	c.inquiries.open = append(c.inquiries.open, q)
	if c.canSend() {
		c.inquiries.send(q, c.conn)
	}
	return q, nil
}

// awaitInquiry returns an inquiry's result. From the deadline on, it fails with errNoBroker if the
// client has none. A zero deadline never comes.
func (c *Client) awaitInquiry(ctx context.Context, q *inquiry, deadline time.Time) (json.RawMessage, error) {
	defer c.queue.useReserve()()
	var overdue <-chan time.Time
	if !deadline.IsZero() {
		overdue = time.After(time.Until(deadline))
	}
	for {
		select {
		case a := <-q.answer:
			return a.result, a.err
		case <-ctx.Done():
			c.abandonInquiry(q)
			return nil, ctx.Err()
		case <-overdue:
			if !c.hasBroker() {
				c.abandonInquiry(q)
				return nil, errNoBroker
			}
			overdue = time.After(brokerCheck)
		}
	}
}

func (c *Client) abandonInquiry(q *inquiry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inquiries.finish(q.id, answer{})
}

// hasBroker is also true in a short outage. It locks mu.
func (c *Client) hasBroker() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.conn != nil || time.Since(cmp.Or(c.lost, c.inquiries.createdAt)) < minOutage
}

// answerInquiry takes an answer on the connection in use. During a move, an error may only mean
// that the next broker has taken over. mu is held.
func (c *Client) answerInquiry(id string, a answer) error {
	finish := func() { c.inquiries.finish(id, a) }
	if a.err != nil {
		return c.settle(finish)
	}
	finish()
	return nil
}

// closeInquiries fails all inquiries before the client waits for a handler, which may be in one.
// cause is nil after Close.
func (c *Client) closeInquiries(cause error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inquiries.closed = closedBy(cause)
	for _, q := range c.inquiries.open {
		q.answer <- answer{err: c.inquiries.closed}
	}
	c.inquiries.open = nil
}

// decodeResult decodes the result of an inquiry.
func decodeResult[T any](text json.RawMessage) (result T, err error) {
	if err := json.Unmarshal(text, &result); err != nil {
		return result, &Error{Code: protocol.BadMessage, Message: "the broker's result is malformed: " + err.Error()}
	}
	return result, nil
}
