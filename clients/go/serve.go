package callboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"callboard/subscribe/protocol"
)

// Task is a task that a server has in hand.
type Task struct {
	Name  string // a lasting word
	Queue string
	From  string // the client that asked; "": one without an id
	Body  json.RawMessage
	Again bool // somebody had it in hand before, perhaps this program

	server *Server
	ctx    taskContext
}

// TaskHandler does a task and returns its answer, which is encoded as JSON, or why it
// cannot. ctx ends when the task's time is over, when it is cancelled, and with the
// client.
type TaskHandler func(ctx context.Context, t *Task) (any, error)

// Progress tells who asked how the task comes on. Of what a slow connection keeps
// waiting the newest stands.
func (t *Task) Progress(progress any) error {
	text, err := json.Marshal(progress)
	if err != nil {
		return fmt.Errorf("callboard: encoding task progress: %w", err)
	}
	m := protocol.Done{Op: protocol.OpDone, Task: t.Name, Progress: text}
	if err := checkSize(m); err != nil {
		return err
	}
	c := t.server.client
	if err := checkEncoding(protocol.AppendMessage(nil, &m), c.config.CBOR); err != nil {
		return fmt.Errorf("callboard: encoding task progress: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil && c.hands[t.Name] == t {
		c.conn.send(m)
	}
	return nil
}

// Server is a queue that a client serves.
type Server struct {
	client *Client
	id     string
	queue  string
	atOnce uint64
	handle TaskHandler
	inHand int
	idle   chan struct{} // closed when nothing is in hand any more, once it is stopped
	done   chan struct{} // closed when the broker has refused it, or the client has ended
	err    error
}

// Serve does the tasks of a queue, one at a time, until Stop. handle may take its time: it
// holds up nothing else.
func (c *Client) Serve(queue string, handle TaskHandler) (*Server, error) {
	return c.ServeMany(queue, 1, handle)
}

// ServeMany is Serve with up to so many tasks in hand at a time, at most 1,000.
func (c *Client) ServeMany(queue string, atOnce int, handle TaskHandler) (*Server, error) {
	if atOnce < 1 || atOnce > protocol.MaxAtOnce {
		return nil, fmt.Errorf("callboard: %d concurrent tasks; expected 1 to %d", atOnce, protocol.MaxAtOnce)
	}
	if queue == "" || handle == nil {
		return nil, errors.New("callboard: serving requires a queue name and a handler")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return nil, c.closedError()
	}
	s := &Server{
		client: c, id: taskPrefix + "s" + strconv.FormatUint(c.lastID.Add(1), 10), queue: queue, atOnce: uint64(atOnce), handle: handle,
		done: make(chan struct{}),
	}
	c.servers[s.id] = s
	for _, conn := range []*connection{c.conn, c.next} {
		if conn != nil {
			conn.send(s.message())
		}
	}
	return s, nil
}

func (s *Server) message() protocol.Serve {
	return protocol.Serve{Op: protocol.OpServe, ID: s.id, Queue: s.queue, AtOnce: &s.atOnce}
}

// Done is closed when the broker has refused the queue, or the client has ended. Err
// returns why.
func (s *Server) Done() <-chan struct{} { return s.done }

// Err returns why the server has ended; nil while it goes on.
func (s *Server) Err() error {
	s.client.mu.Lock()
	defer s.client.mu.Unlock()
	return s.err
}

// Stop takes no further tasks, and waits until those in hand are done or ctx ends. Not to
// be called from the handler.
func (s *Server) Stop(ctx context.Context) error {
	c := s.client
	c.mu.Lock()
	if c.servers[s.id] == s {
		delete(c.servers, s.id)
		for _, conn := range []*connection{c.conn, c.next} {
			if conn != nil {
				conn.send(protocol.Unserve{Op: protocol.OpUnserve, ID: s.id})
			}
		}
	}
	if s.idle == nil {
		s.idle = make(chan struct{})
		if s.inHand == 0 {
			close(s.idle)
		}
	}
	idle := s.idle
	c.mu.Unlock()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// end ends a server for good. mu is held.
func (s *Server) end(err error) {
	delete(s.client.servers, s.id)
	if s.err == nil {
		s.err = err
		close(s.done)
	}
}

// takeTask has a task done. mu is held.
func (c *Client) takeTask(m protocol.Task) {
	s := c.servers[m.ID]
	if s == nil || c.hands[m.Task] != nil || c.ended {
		return // it is given to another server, once the broker knows
	}
	t := &Task{Name: m.Task, Queue: m.Queue, From: m.From, Body: m.Body, Again: m.Again, server: s}
	t.ctx.parent, t.ctx.deadline = c.handling, time.Now().Add(time.Duration(m.Left*float64(time.Second)))
	c.hands[m.Task] = t
	s.inHand++
	c.ready = append(c.ready, t)
	c.callSpare()
}

// callSpare sees to it that a goroutine is on its way while tasks are ready. So no
// handler waits for another, and quick ones share a few goroutines. mu is held.
func (c *Client) callSpare() {
	if len(c.ready) > 0 && !c.spare {
		c.spare = true
		c.working.Go(c.work)
	}
}

// work does tasks, in their order, until none is ready.
func (c *Client) work() {
	c.mu.Lock()
	for c.spare = false; len(c.ready) > 0; {
		t := c.ready[0]
		c.ready[0], c.ready = nil, c.ready[1:]
		c.callSpare()
		c.mu.Unlock()
		text := t.do()
		c.mu.Lock()
		c.answerTask(t, text)
	}
	c.mu.Unlock()
}

// do does a task and returns the message that answers it.
func (t *Task) do() (text []byte) {
	defer t.ctx.cancel()
	d := &protocol.Done{Task: t.Name}
	result, err := t.server.handle(&t.ctx, t)
	if err == nil {
		if d.Body, err = encodeBody(result); err != nil {
			err = fmt.Errorf("the task result cannot be encoded: %w", err)
		} else {
			text = protocol.AppendMessage(roomFor(d), d)
			if err = checkLength(text); err != nil {
				err = fmt.Errorf("the task result is too long: %w", err)
			} else if err = checkEncoding(text, t.server.client.config.CBOR); err != nil {
				err = fmt.Errorf("the task result cannot be encoded: %w", err)
			}
		}
	}
	if err != nil {
		if obeyedContext := errors.Is(err, t.ctx.Err()); !obeyedContext {
			visibleLogger(t.server.client.log).Error("task failed", "queue", t.Queue, "error", err)
		}
		why := cmp.Or(err.Error(), "the handler failed")
		d.Body, d.Error = nil, &protocol.TaskError{Message: why[:min(len(why), 4096)]}
		text = protocol.AppendMessage(nil, d)
	}
	return text
}

// checkEncoding refuses a message that is valid JSON, but that a broker cannot read.
func checkEncoding(text []byte, asCBOR bool) error {
	if !utf8.Valid(text) {
		return errors.New("it is not UTF-8")
	}
	if !asCBOR {
		return nil
	}
	encoded := protocol.AppendCBOR(nil, text)
	if _, err := protocol.AppendFromCBOR(nil, encoded); err != nil {
		return err
	}
	return checkLength(encoded)
}

// roomFor returns a buffer for an answer. Room for a large body is left to append, which
// does not clear it first.
func roomFor(d *protocol.Done) []byte {
	const around, large = 48, 4 << 10
	if len(d.Body) >= large {
		return make([]byte, 0, around+len(d.Task))
	}
	return make([]byte, 0, around+len(d.Task)+len(d.Body))
}

// answerTask sends a task's answer. mu is held.
func (c *Client) answerTask(t *Task, text []byte) {
	s := t.server
	if s.inHand--; s.inHand == 0 && s.idle != nil {
		close(s.idle)
	}
	if c.hands[t.Name] != t {
		return // of another connection of an anonymous client
	}
	delete(c.hands, t.Name)
	c.remember(t, text)
	c.enqueue(text)
}

// answered is an answer to a task. A broker that is killed may not have passed on what came
// last: it is said again to the next one.
type answered struct {
	task string
	text []byte
	at   time.Time
}

// Answers are said again for so long, and so many.
const (
	sayAgain     = 30 * time.Second
	maxSaid      = 1000
	maxSaidBytes = 16 << 20
)

// remember notes a task's answer. The newest counts of a task that came again. mu is held.
func (c *Client) remember(t *Task, text []byte) {
	if t.Again {
		c.dones = slices.DeleteFunc(c.dones, func(a answered) bool {
			again := a.task == t.Name
			if again {
				c.doneBytes -= len(a.text)
			}
			return again
		})
	}
	now := time.Now()
	c.dones = append(c.dones, answered{t.Name, text, now})
	c.doneBytes += len(text)
	c.lately(now)
}

// lately returns what was answered lately. mu is held.
func (c *Client) lately(now time.Time) []answered {
	for len(c.dones) > 0 && (now.Sub(c.dones[0].at) > sayAgain || len(c.dones) > maxSaid || c.doneBytes > maxSaidBytes) {
		c.doneBytes -= len(c.dones[0].text)
		c.dones[0], c.dones = answered{}, c.dones[1:]
	}
	return c.dones
}

// takeCancelled ends the context of a task whose answer is not wanted any more.
func (c *Client) takeCancelled(conn *connection, m protocol.CancelledTask) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.hands[m.Task]; t != nil {
		t.ctx.cancel()
	}
	return c.current(conn)
}

// takeTasks takes what a broker says of tasks; ok is false if it is about something else.
func (c *Client) takeTasks(conn *connection, op string, text []byte) (ok bool, err error) {
	switch op {
	case protocol.OpTask:
		var m protocol.Task
		if err = decode(text, &m, checkTask); err == nil {
			err = c.locked(conn, func() error { return c.settle(func() { c.takeTask(m) }) })
		}
	case protocol.OpCancelled:
		var m protocol.CancelledTask
		if err = decode(text, &m, func(*protocol.CancelledTask) error { return nil }); err == nil {
			err = c.takeCancelled(conn, m)
		}
	case protocol.OpAccepted:
		var m protocol.Accepted
		if err = decode(text, &m, checkAccepted); err == nil {
			err = c.takeAccepted(conn, m)
		}
	case protocol.OpProgress:
		var m protocol.Progress
		if err = decode(text, &m, func(*protocol.Progress) error { return nil }); err == nil {
			err = c.takeProgress(conn, m)
		}
	default:
		return false, nil
	}
	return true, err
}
