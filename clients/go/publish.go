package callboard

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/subscribe/protocol"
)

const (
	publishPrefix = requestPrefix + "p"
	maxUnreplied  = 4 << 20   // bytes of readings that are kept for resending
	maxUnwritten  = 256 << 10 // bytes of unconfirmed readings that wait for a socket
	maxLastIDs    = 256       // devices whose last readings a hello names
	completeMark  = "~all"    // ends that list
)

// publications are the readings that wait for replies. Client.mu guards them.
type publications struct {
	pending []publication // in the order sent
	bytes   int
	changed chan struct{} // closed when there may be room; nil if nobody waits
	lastIDs map[publishedDevice]string

	isOutdated map[publishedDevice]bool   // of each published device: its latest reading was not sent, or not resent
	lastSent   map[publishedDevice]string // the ID of each device's latest queued reading; "" if unconfirmed
}

type publishedDevice struct {
	robot, kind string
	index       int
}

// noteLast records a device's last reading, even if it will never be sent. id is "" for an unconfirmed one.
func (c *Client) noteLast(r Reading, id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := &c.publications
	if all.lastIDs == nil {
		all.lastIDs = map[publishedDevice]string{}
		all.isOutdated = map[publishedDevice]bool{}
		all.lastSent = map[publishedDevice]string{}
	}
	device := r.device()
	delete(all.lastIDs, device)
	if id != "" && len(all.lastIDs) < maxLastIDs {
		all.lastIDs[device] = id
	}
}

type publication struct {
	id     string
	text   []byte
	result chan error // cap 1
	device publishedDevice
}

// Publish sends a reading, and returns once the broker has tested it. The reading is
// resent after a reconnect or move, and is tested once. If ctx ends first, the reading
// may still be published.
func (c *Client) Publish(ctx context.Context, r Reading) error {
	result, err := c.StartPublish(ctx, r)
	if err != nil {
		return err
	}
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return fmt.Errorf("callboard: waiting for the broker's reply: %w", ctx.Err())
	}
}

// StartPublish is like Publish, but returns once the reading is queued. The channel
// receives the result. It blocks while 256 readings or 4 MiB are unanswered; ctx limits
// only that wait.
func (c *Client) StartPublish(ctx context.Context, r Reading) (<-chan error, error) {
	id := publishPrefix + strconv.FormatUint(c.lastID.Add(1), 10)
	c.noteLast(r, id)
	text, err := r.encode(id, c.keyPrefix)
	if err != nil {
		c.outdate(r.device())
		return nil, err
	}
	all, result := &c.publications, make(chan error, 1)
	err = c.admit(ctx, r.device(), func() bool {
		if len(all.pending) >= protocol.PublishWindow || all.bytes+len(text) > maxUnreplied {
			return false
		}
		all.pending, all.bytes = append(all.pending, publication{id, text, result, r.device()}), all.bytes+len(text)
		all.lastSent[r.device()] = id
		if c.conn != nil && c.conn.failed == nil {
			c.conn.enqueue(text)
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	return result, nil
}

// PublishUnconfirmed sends a reading at most once. It blocks while the client is
// detached or the connection is congested. A rejection arrives as a Failure event.
func (c *Client) PublishUnconfirmed(ctx context.Context, r Reading) error {
	c.noteLast(r, "")
	text, err := r.encode("", "")
	if err != nil {
		c.outdate(r.device())
		return err
	}
	return c.admit(ctx, r.device(), func() bool {
		conn := c.conn
		if conn == nil || conn.failed != nil || c.next != nil || conn.unwritten >= maxUnwritten {
			return false
		}
		c.publications.lastSent[r.device()] = ""
		conn.unwritten += len(text)
		conn.add(outgoing{text: text, written: func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			conn.unwritten -= len(text)
			c.publications.wake()
		}})
		return true
	})
}

// admit calls try, with mu held, until it finds room for a reading.
func (c *Client) admit(ctx context.Context, device publishedDevice, try func() bool) (err error) {
	defer func() {
		if err != nil {
			c.outdate(device)
		}
	}()
	c.mu.Lock()
	defer c.mu.Unlock()
	for ctx.Err() == nil {
		if c.ended {
			return c.closedError()
		}
		if try() {
			c.publications.isOutdated[device] = false
			return nil
		}
		if c.publications.changed == nil {
			c.publications.changed = make(chan struct{})
		}
		changed := c.publications.changed
		c.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		c.mu.Lock()
	}
	return fmt.Errorf("callboard: waiting to publish: %w", ctx.Err())
}

func isPublication(id string) bool { return strings.HasPrefix(id, publishPrefix) }

// takePublished handles the reply to a reading. A failure during a move may be caused by
// the move, so it counts only if the client stays. mu is held.
func (c *Client) takePublished(id string, err error) error {
	if err != nil {
		return c.settle(func() { c.publications.finish(id, err) })
	}
	c.publications.finish(id, nil)
	return nil
}

func (all *publications) finish(id string, err error) {
	if i := slices.IndexFunc(all.pending, func(p publication) bool { return p.id == id }); i >= 0 {
		all.pending[i].result <- err
		all.bytes -= len(all.pending[i].text)
		all.pending = slices.Delete(all.pending, i, i+1)
		all.wake()
	}
}

func (all *publications) resend(conn *connection) {
	isOvertaken := map[publishedDevice]bool{} // its latest reading is not among those resent
	for _, p := range all.pending {
		conn.enqueue(p.text)
		isOvertaken[p.device] = p.id != all.lastSent[p.device]
	}
	for device, isOutdated := range all.isOutdated {
		if isOutdated || isOvertaken[device] {
			all.isOutdated[device] = true // this notice may be lost too
			conn.enqueue(device.notice())
		}
	}
	all.wake()
}

func (all *publications) fail(err error) {
	for _, p := range all.pending {
		p.result <- err
	}
	all.pending, all.bytes = nil, 0
	all.wake()
}

func (all *publications) wake() {
	if all.changed != nil {
		close(all.changed)
		all.changed = nil
	}
}
