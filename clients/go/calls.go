package callboard

import (
	"cmp"
	"container/list"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"callboard/subscribe/protocol"
)

const (
	maxInFlight = 56 // a broker accepts 64, but may still count some that it has just answered
	maxQueued   = 65536
	maxYield    = time.Second
)

// call is a command or list. Calls are sent in order, and wait in Client.calls while the
// broker would refuse them. Client.mu guards all that this file touches.
type call struct {
	id      string
	issued  time.Time
	message any
	fail    func(error)   // answers a call that is not sent
	conn    *connection   // that sent it last; nil: none has
	place   *list.Element // in Client.calls
	timer   *time.Timer   // of its expiry there

	isStreamed bool      // a Steps loop's velocity
	queuedAt   time.Time // of the first of the calls that it has replaced
}

// command returns the zero Command for a list.
func (k *call) command() Command {
	command, _ := k.message.(Command)
	return command
}

// parks reports whether it is a Steps loop's velocity of 0.
func (k *call) parks() bool { return k.isStreamed && isHalt(k.command()) }

// remaining returns for how much longer it may start.
func (k *call) remaining() (left time.Duration, limited bool) {
	command, is := k.message.(Command)
	if !is {
		return 0, false
	}
	lifetime, limited := command.Lifetime()
	return lifetime - time.Since(k.issued), limited
}

// addCall sends a call, or queues it.
func (c *Client) addCall(k *call) {
	halts := isHalt(k.command())
	if endsMotions(k.command()) {
		c.cancelMotions(k.command())
	}
	isUrgent := halts && !c.repeatsZero(k)
	c.noteParking(k)
	if c.canSend() && (isUrgent || c.calls.Len() == 0 && len(c.conn.inFlight) < maxInFlight) {
		c.transmit(k)
		return
	}
	if c.calls.Len() >= maxQueued {
		k.fail(&Error{ID: k.id, Code: protocol.Overloaded, Message: fmt.Sprintf("%d commands and lists are already queued", maxQueued)})
		return
	}
	c.enqueueCall(k)
	if left, limited := k.remaining(); limited {
		k.timer = time.AfterFunc(left, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			if k.place != nil && k.conn == nil {
				c.expire(k)
			}
		})
	}
}

// repeatsZero reports whether a halt only renews a Steps loop's velocity of 0 that still lasts.
// If those bypassed the queue, parked robots could take all the room.
func (c *Client) repeatsZero(halt *call) bool {
	last := c.parked[halt.command().Robot]
	if last == nil || !halt.isStreamed || !sameIndex(last.command().Index, halt.command().Index) {
		return false
	}
	left, _ := last.remaining()
	return left > 0
}

func (c *Client) noteParking(k *call) {
	switch command := k.command(); {
	case command.HasPattern():
		clear(c.parked)
	case k.parks():
		if c.parked == nil {
			c.parked = map[string]*call{}
		}
		c.parked[command.Robot] = k
	default:
		delete(c.parked, command.Robot)
	}
}

// noteFailure ends a robot's parking if a Steps loop's velocity of 0 has failed, because the robot
// may still move. A repetition that is queued goes at once.
func (c *Client) noteFailure(k *call, err error) {
	if refusal, is := errors.AsType[*Error](err); !k.parks() || is && isSuperseded(refusal) {
		return
	}
	robot := k.command().Robot
	delete(c.parked, robot)
	for _, queued := range c.queuedCalls() {
		if queued.place != nil && queued.parks() && queued.command().Robot == robot && c.canSend() {
			c.dequeue(queued)
		}
	}
}

// enqueueCall lets a Steps loop's velocity take the place of its last one, which would be stale
// when its turn came. Only a velocity of 0 replaces one of 0, and for maxYield it lets other calls go first.
func (c *Client) enqueueCall(k *call) {
	k.queuedAt = k.issued
	k.place = c.calls.PushBack(k)
	last := k.replaceable()
	if last == nil {
		return
	}
	k.queuedAt = last.queuedAt
	yields := isHalt(k.command()) && time.Since(k.queuedAt) < maxYield
	if !yields {
		c.calls.MoveAfter(k.place, last.place)
	}
	c.withdraw(last)
	last.fail(&Error{ID: last.id, Code: protocol.Unavailable, Message: "the velocity was dropped because a later command of the same client replaced it"})
}

// replaceable returns the call that a queued one replaces, or nil.
func (k *call) replaceable() *call {
	command := k.command()
	for e := k.place.Prev(); e != nil && k.isStreamed; e = e.Prev() {
		last := e.Value.(*call)
		if !shareRobot(command, last.command()) {
			continue
		}
		isSameStream := last.isStreamed && sameIndex(last.command().Index, command.Index)
		if isSameStream && (isHalt(command) || !isHalt(last.command())) {
			return last
		}
		break
	}
	return nil
}

func (c *Client) canSend() bool { return c.conn != nil && c.conn.failed == nil }

// mayOverlap reports whether a loop may send further commands before the reply to a velocity or
// extension. The queue replaces only velocities. It locks mu.
func (c *Client) mayOverlap(command Command) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if command.Name == "extend" && c.conn == nil {
		return false
	}
	return command.Name == "velocity" || c.calls.Len() == 0
}

// isBacklogged reports whether calls are queued. It locks mu.
func (c *Client) isBacklogged() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.calls.Len() > 0
}

// queuedCalls returns a copy of the queue.
func (c *Client) queuedCalls() (all []*call) {
	for e := c.calls.Front(); e != nil; e = e.Next() {
		all = append(all, e.Value.(*call))
	}
	return all
}

func (c *Client) withdraw(k *call) {
	if k.place != nil {
		c.calls.Remove(k.place)
		k.place = nil
	}
	if k.timer != nil {
		k.timer.Stop()
	}
}

func (c *Client) cancelMotions(halt Command) {
	for _, k := range c.queuedCalls() {
		if k.conn == nil && cancels(halt, k.command()) {
			c.withdraw(k)
			err := cancelledBy(halt)
			err.ID = k.id
			k.fail(err)
		}
	}
}

func (c *Client) expire(k *call) {
	c.withdraw(k)
	awaited := "for a broker"
	if c.canSend() {
		awaited = "behind earlier commands"
	}
	k.fail(&Error{ID: k.id, Code: protocol.Unavailable, Message: "the command expired while waiting " + awaited + " and was dropped"})
}

// noteAnswer takes a reply, an error or an accepted, which may make room.
func (c *Client) noteAnswer(conn *connection, id, key string) {
	delete(conn.inFlight, id)
	if key != "" {
		maps.DeleteFunc(conn.inFlight, func(_, other string) bool { return other == key })
	}
	c.drain()
}

// drain sends queued calls while there is room. During a move, they wait for the next connection.
func (c *Client) drain() {
	for c.calls.Len() > 0 && c.canSend() && c.next == nil && !c.leaving && len(c.conn.inFlight) < maxInFlight {
		c.dequeue(c.calls.Front().Value.(*call))
	}
}

func (c *Client) dequeue(k *call) {
	c.withdraw(k)
	if left, limited := k.remaining(); limited && left <= 0 && k.conn == nil {
		c.expire(k)
		return
	}
	c.transmit(k)
}

func (c *Client) transmit(k *call) {
	m := k.message
	if command, is := m.(Command); is {
		m = c.conn.clock.date(command, k.issued)
		c.lease.noteCommand(command)
	}
	if err := c.conn.send(m); err != nil {
		k.fail(err)
		return
	}
	k.conn = c.conn
	if k.conn.inFlight == nil {
		k.conn.inFlight = map[string]string{}
	}
	key := k.command().Key
	k.conn.inFlight[k.id] = key
	if key == "" {
		k.conn.requests++
	}
}

// sendWaiting starts a connection. Commands with a key that no broker has accepted go first,
// because they are older than the queue.
func (c *Client) sendWaiting() {
	clear(c.parked)
	var repeated []*asked
	for _, a := range c.asked {
		if a.call != nil && a.call.conn != nil && !a.accepted && time.Now().Before(a.deadline) {
			repeated = append(repeated, a)
		}
	}
	slices.SortFunc(repeated, func(a, b *asked) int { return cmp.Compare(a.number, b.number) })
	for _, a := range repeated {
		c.transmit(a.call)
	}
	c.drain()
	for _, k := range c.queuedCalls() {
		if isHalt(k.command()) {
			c.dequeue(k)
		}
	}
}
