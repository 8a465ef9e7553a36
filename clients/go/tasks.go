package callboard

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"callboard/subscribe/protocol"
)

// defaultTTL is how long a task may wait and take if nothing else is said; graceTTL is how
// much longer its answer is waited for.
const (
	defaultTTL = 10 * time.Second
	graceTTL   = 10 * time.Second
)

// Request is a task to ask for.
type Request struct {
	Queue string
	Body  any // encoded as JSON
	// TTL is how long it may wait and take. Default 10 s.
	TTL time.Duration
	// Key is its lasting name, unique for this client: the same key again, also of a
	// later process with the same client id, is the same task. Default: one that no other has.
	Key string
	// Accepted is called when the task is stored, with how many are before it.
	// Progress is called with what the server tells of how it comes on. Either is
	// called by the connection's goroutine and must not block. Default: none.
	Accepted func(ahead int)
	Progress func(json.RawMessage)
}

// asked is a task, or a command with a key, whose answer is awaited.
type asked struct {
	key, id  string
	chosen   bool // the key is the program's
	number   uint64
	issued   time.Time
	deadline time.Time
	accepted bool
	queue    string
	command  *Command    // instead of queue and body
	call     *call       // of the command
	answer   chan answer // cap 1

	onAccepted func(ahead int)
	onProgress func(json.RawMessage)

	// A connection's writer encodes the message, so that a body is not copied to wait.
	mu     sync.Mutex
	body   json.RawMessage // may be the program's, until release
	queued int             // in how many outboxes it waits
}

// append appends the message that asks for it.
func (a *asked) append(dst []byte) []byte {
	left := max(time.Until(a.deadline).Truncate(time.Microsecond), time.Microsecond).Seconds()
	return protocol.AppendMessage(dst, &protocol.Request{ID: a.id, Queue: a.queue, Body: a.body, TTL: &left, Key: a.key})
}

// check refuses what cannot be sent.
func (a *asked) check() error {
	const around, escaped = 128, 6 // bytes beside body and texts; of a byte of those, at most
	if a.command != nil {
		command := *a.command
		command.ID, command.TTL, command.Issued = a.id, math.MaxFloat64, math.MaxFloat64 // the longest numbers
		return checkSize(command)
	}
	if len(a.body)+escaped*(len(a.queue)+len(a.key))+around <= protocol.MaxMessage {
		return nil
	}
	const longerTTL = 8 // bytes that it may have when it is written
	return checkLength(a.append(make([]byte, longerTTL)))
}

// sendOn has a connection ask for it.
func (a *asked) sendOn(conn *connection) {
	switch {
	case conn == nil:
	case a.command != nil: // see sendWaiting
	default:
		a.mu.Lock()
		a.queued++
		a.mu.Unlock()
		conn.add(outgoing{asked: a})
	}
}

// written is append, for the writer that has taken it from its outbox.
func (a *asked) written(dst []byte) []byte {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.queued--
	return a.append(dst)
}

// release lets go of the program's body, which it may change from now on.
func (a *asked) release() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.queued > 0 {
		a.body = bytes.Clone(a.body)
	}
}

// Request has a program that serves the queue do a task, and returns its answer. It
// lasts over lost connections, roams and brokers that are killed. When ctx ends the
// task is cancelled. An *Error says how it has ended otherwise: failed (the server's
// own error), expired, cancelled, unavailable, overloaded.
func (c *Client) Request(ctx context.Context, r Request) (json.RawMessage, error) {
	if r.TTL < 0 {
		return nil, badOption("request: ttl is %v; expected a positive duration, or 0 for the default", r.TTL)
	}
	body, err := encodeBody(r.Body)
	if err != nil {
		return nil, fmt.Errorf("callboard: encoding the task body: %w", err)
	}
	return c.ask(ctx, &asked{key: r.Key, queue: r.Queue, body: body, onAccepted: r.Accepted, onProgress: r.Progress}, r.TTL)
}

// commandOnce sends a command with a key: it is carried out once, whatever becomes of
// connections and brokers meanwhile.
func (c *Client) commandOnce(ctx context.Context, command Command) (json.RawMessage, error) {
	defer c.queue.useReserve()()
	return c.ask(ctx, &asked{key: command.Key, command: &command}, time.Duration(command.TTL*float64(time.Second)))
}

// ask asks for a task or a command, and waits for its answer.
func (c *Client) ask(ctx context.Context, a *asked, ttl time.Duration) (json.RawMessage, error) {
	if ttl <= 0 {
		ttl = defaultTTL
	}
	if err := c.begins(a, ttl); err != nil {
		return nil, err
	}
	defer a.release()
	select {
	case got := <-a.answer:
		return got.result, got.err
	case <-ctx.Done():
		c.mu.Lock()
		defer c.mu.Unlock()
		c.giveUpTask(a)
		return nil, fmt.Errorf("callboard: waiting for the task result: %w", ctx.Err())
	}
}

// begins notes that a task is asked for, and says so to the broker if there is one.
func (c *Client) begins(a *asked, ttl time.Duration) error {
	var digits [20]byte
	a.number, a.issued = c.lastID.Add(1), time.Now()
	number := strconv.AppendUint(digits[:0], a.number, 10)
	a.id, a.deadline, a.answer = taskPrefix+string(number), a.issued.Add(ttl), make(chan answer, 1)
	if a.chosen = a.key != ""; !a.chosen {
		a.key = c.keyPrefix + string(number)
	}
	if err := a.check(); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.ended:
		return c.closedError()
	case c.asked[a.key] != nil:
		return &Error{Code: protocol.Conflict, Message: fmt.Sprintf("already waiting for the result of task %q", a.key)}
	}
	if c.asked[a.key] = a; a.chosen {
		c.askedByID[a.id] = a
		delete(c.cancels, a.key)
	}
	c.watchOverdue(a.deadline.Add(graceTTL))
	if a.command != nil {
		c.addKeyed(a)
		return nil
	}
	a.sendOn(c.conn)
	if !c.config.Anonymous { // else it is another client over another connection, which would ask a second time
		a.sendOn(c.next)
	}
	return nil
}

// addKeyed sends or queues a command with a key. mu is held.
func (c *Client) addKeyed(a *asked) {
	command := *a.command
	command.ID = a.id
	command.TTL = a.deadline.Sub(a.issued).Seconds()
	a.call = &call{id: a.id, issued: a.issued, message: command}
	a.call.fail = func(err error) {
		c.forgetAsked(a)
		a.answer <- answer{err: err}
	}
	c.addCall(a.call)
}

// askedOf returns what was asked for under an id; nil if nothing waits. mu is held.
func (c *Client) askedOf(id string) *asked {
	if number, is := strings.CutPrefix(id, taskPrefix); is && c.asked[c.keyPrefix+number] != nil {
		return c.asked[c.keyPrefix+number]
	}
	return c.askedByID[id]
}

// watchOverdue has giveUpOverdue called at a time, or before. One timer does for all
// tasks. mu is held.
func (c *Client) watchOverdue(at time.Time) {
	switch {
	case c.overdue == nil:
		c.overdue = time.AfterFunc(time.Until(at), c.giveUpOverdue)
	case c.overdueAt.IsZero() || at.Before(c.overdueAt):
		c.overdue.Reset(time.Until(at))
	default:
		return
	}
	c.overdueAt = at
}

// overdueEach is how often giveUpOverdue looks at all tasks, at most.
const overdueEach = 100 * time.Millisecond

// giveUpOverdue answers the tasks that no broker has answered in time.
func (c *Client) giveUpOverdue() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.overdueAt = time.Time{}
	now := time.Now()
	for _, a := range c.asked {
		if left := a.deadline.Add(graceTTL).Sub(now); left > 0 {
			c.watchOverdue(now.Add(max(left, overdueEach)))
			continue
		}
		c.giveUpTask(a)
		a.answer <- answer{err: &Error{ID: a.id, Code: protocol.Unavailable, Message: "no broker replied in time; the task may have run"}}
	}
}

// enqueue sends a message over the connections that there are. mu is held.
func (c *Client) enqueue(text []byte) {
	for _, conn := range [...]*connection{c.conn, c.next} {
		if conn != nil {
			conn.enqueue(text)
		}
	}
}

// taskPrefix begins the ids of tasks that are asked for, and of queues that are served.
const taskPrefix = "~t"

// forgetAsked ends the waiting for a task. mu is held.
func (c *Client) forgetAsked(a *asked) {
	if a.call != nil {
		c.withdraw(a.call)
	}
	if c.asked[a.key] == a {
		delete(c.asked, a.key)
	}
	if a.chosen {
		delete(c.askedByID, a.id)
	}
}

// maxCancels bounds the tasks whose cancelling is remembered.
const maxCancels = 1000

// giveUpTask has a task cancelled whose answer nobody waits for. A connection may be
// lost before the broker has heard of it: it is said behind each hello until there is
// an answer, or the task's time is over. mu is held.
func (c *Client) giveUpTask(a *asked) {
	if c.asked[a.key] != a {
		return
	}
	c.forgetAsked(a)
	if a.call != nil && a.call.conn == nil {
		return
	}
	if !c.config.Anonymous && len(c.cancels) < maxCancels {
		c.cancels[a.key] = a.deadline
	}
	for _, conn := range []*connection{c.conn, c.next} {
		if conn != nil {
			conn.send(protocol.Cancel{Op: protocol.OpCancel, Key: a.key})
		}
	}
}

// takeAnswer takes the reply to a task. What nobody waits for is acknowledged, too.
func (c *Client) takeAnswer(conn *connection, r *reply) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn.enqueueLater(protocol.AppendMessage(make([]byte, 0, len(r.Key)+24), &protocol.Ack{Key: r.Key}), len(r.Result))
	delete(c.cancels, r.Key)
	c.noteAnswer(conn, r.ID, r.Key)
	a := c.asked[r.Key]
	if a == nil {
		return c.current(conn)
	}
	c.forgetAsked(a)
	got := answer{result: r.Result}
	if !*r.OK {
		got = answer{err: r.problem()}
	}
	a.answer <- got
	return c.current(conn)
}

func (c *Client) takeAccepted(conn *connection, m protocol.Accepted) error {
	c.mu.Lock()
	c.noteAnswer(conn, "", m.Key)
	a := c.asked[m.Key]
	fresh := a != nil && !a.accepted
	if fresh {
		a.accepted = true
	}
	err := c.current(conn)
	c.mu.Unlock()
	if fresh && a.onAccepted != nil {
		a.onAccepted(int(min(m.Ahead, math.MaxInt32)))
	}
	return err
}

func (c *Client) takeProgress(conn *connection, m protocol.Progress) error {
	c.mu.Lock()
	a := c.asked[m.Key]
	c.mu.Unlock()
	if a != nil && a.onProgress != nil {
		a.onProgress(m.Progress)
	}
	return nil
}

// tasksOf lists what a hello says of tasks: the keys whose answers are awaited, and
// what is in hand. mu is held.
func (c *Client) tasksOf() (words []string) {
	for _, key := range sortedKeys(c.asked) {
		if c.asked[key].accepted {
			words = append(words, key)
		}
	}
	served := sortedKeys(c.hands)
	for _, d := range c.lately(time.Now()) {
		served = append(served, d.task)
	}
	slices.Sort(served)
	return append(words, slices.Compact(served)...)
}

// sayTasks says behind a hello what it does not list: answers that the last broker may
// not have passed on, what is served, what was cancelled, and what was not accepted. mu
// is held.
func (c *Client) sayTasks(conn *connection) {
	if !c.config.Anonymous {
		for _, d := range c.lately(time.Now()) {
			conn.enqueue(d.text)
		}
	}
	for _, id := range sortedKeys(c.servers) {
		conn.send(c.servers[id].message())
	}
	maps.DeleteFunc(c.cancels, func(_ string, until time.Time) bool { return time.Now().After(until) })
	for _, key := range sortedKeys(c.cancels) {
		conn.send(protocol.Cancel{Op: protocol.OpCancel, Key: key})
	}
	if !c.config.Anonymous {
		c.sayUnaccepted(conn)
	}
}

// sayUnaccepted asks for what was not accepted. mu is held.
func (c *Client) sayUnaccepted(conn *connection) {
	for _, key := range sortedKeys(c.asked) {
		if a := c.asked[key]; !a.accepted && time.Now().Before(a.deadline) {
			a.sendOn(conn)
		}
	}
}

// loseTasks answers what an anonymous client has asked for over a connection that has
// ended: over the next one it is another client. mu is held.
func (c *Client) loseTasks() {
	if !c.config.Anonymous {
		return
	}
	for _, key := range sortedKeys(c.asked) {
		a := c.asked[key]
		c.forgetAsked(a)
		a.answer <- answer{err: ErrLost}
	}
	for _, t := range c.hands {
		t.ctx.cancel()
	}
	clear(c.hands)
	c.dones, c.doneBytes = nil, 0
}

func randomKey() string {
	var b [12]byte
	rand.Read(b[:]) // never fails (crypto/rand)
	return hex.EncodeToString(b[:])
}

// problem returns the error of a reply.
func (r *reply) problem() *Error {
	info := protocol.ErrorInfo{Message: "the broker gave no reason"}
	if r.Error != nil {
		info = *r.Error
	}
	return &Error{ID: r.ID, Code: info.Code, Message: info.Message, Position: info.Position}
}
