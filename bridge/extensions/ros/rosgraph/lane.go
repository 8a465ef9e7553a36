package rosgraph

import (
	"context"
	"slices"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// maxSteps bounds the commands of a member that wait for one robot. Stops may exceed it
// by the same number.
const maxSteps = 64

// defaultTTL is the ttl of a command that has none, as in the protocol.
const defaultTTL = 2 * time.Second

// stepKind says how a command affects the robot's motion.
type stepKind uint8

const (
	neutral   stepKind = iota
	moving             // a velocity
	halting            // a zero velocity
	releasing          // a stop of the member's own velocity
	heading            // a goal
	disabling          // motors off
	canceling          // a stop of the robot's goals
)

// step is one command of a member.
type step struct {
	kind    stepKind
	simple  bool // a goal that is not an action
	ctx     context.Context
	command protocol.Command
	done    clientapi.Answer
	// prepare, if set, returns the command's arguments. It may wait for a pose.
	prepare func(context.Context) ([]any, error)

	arrived  time.Time
	cancel   context.CancelFunc // interrupts prepare
	canceled bool
	isSent   bool // the connection has it, and keeps it ahead of later steps
}

// lane keeps a member's commands to one robot in order.
type lane struct {
	current *step // nil: idle
	waiting []*step
	from    sender.Sender // of the last velocity
	until   time.Time     // after this, no velocity of the member needs a release
	limited []string      // the rules that reduced the last velocity
}

type lanes struct {
	mu      sync.Mutex
	byRobot map[string]*lane
}

// add queues a step and reports whether the caller must start it.
func (all *lanes) add(s *step) (start bool, err error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byRobot == nil {
		all.byRobot = map[string]*lane{}
	}
	l := all.byRobot[s.command.Robot]
	if l == nil {
		l = &lane{}
		all.byRobot[s.command.Robot] = l
	}
	l.supersede(s)
	if n := len(l.waiting); n >= 2*maxSteps || n >= maxSteps && s.kind != halting && s.kind != disabling && s.kind != canceling {
		return false, &protocol.Problem{Code: protocol.Overloaded, Message: "too many commands are waiting for robot " + s.command.Robot}
	}
	if s.kind == moving {
		l.from, l.until = sender.From(s.ctx), s.arrived.Add(2*DriveTime) // its ttl, then its duration
	}
	if l.current == nil || l.mayPreempt(s) {
		l.current = s
		return true, nil
	}
	l.waiting = append(l.waiting, s)
	return false, nil
}

// mayPreempt reports whether s is a zero velocity that would wait only for the answer to a velocity.
func (l *lane) mayPreempt(s *step) bool {
	return s.kind == halting && len(l.waiting) == 0 && l.current.kind == moving && l.current.isSent
}

// supersede drops the steps that s makes pointless, or that would delay a stop.
func (l *lane) supersede(s *step) {
	if s.kind == canceling {
		l.interruptSimpleGoals()
	}
	velocity := s.kind == moving || s.kind == halting
	interrupts := velocity || s.kind == disabling
	if c := l.current; interrupts && c != nil && c.prepare != nil {
		if c.canceled = true; c.cancel != nil {
			c.cancel()
		}
	}
	l.waiting = slices.DeleteFunc(l.waiting, func(w *step) bool {
		return w.prepare != nil && (interrupts || s.kind == heading) || w.kind == moving && (velocity || s.kind == releasing)
	})
	// A stop is replaced only by another stop, because a velocity may be refused.
	if n := len(l.waiting); n > 0 && l.waiting[n-1].kind == s.kind && (s.kind == halting || s.kind == releasing) {
		l.waiting = l.waiting[:n-1]
	}
}

// finish ends the current step and returns the next, or nil.
func (all *lanes) finish(s *step, err error) *step {
	all.mu.Lock()
	defer all.mu.Unlock()
	l := all.byRobot[s.command.Robot]
	if l.current != s { // it was preempted
		return nil
	}
	ended := err == nil && (s.kind == halting || s.kind == releasing || s.kind == heading)
	if ended && !slices.ContainsFunc(l.waiting, func(w *step) bool { return w.kind == moving }) {
		l.until = time.Time{}
	}
	if l.current = nil; len(l.waiting) > 0 {
		l.current = l.waiting[0]
		l.waiting = slices.Delete(l.waiting, 0, 1)
	}
	return l.current
}

// driven returns the robots that may still move by a velocity of the member.
func (all *lanes) driven() map[string]sender.Sender {
	all.mu.Lock()
	defer all.mu.Unlock()
	robots := map[string]sender.Sender{}
	for robot, l := range all.byRobot {
		if time.Now().Before(l.until) {
			robots[robot] = l.from
		}
	}
	return robots
}

// submit sends a step after the member's earlier ones for the same robot. done is not
// called if submit returns an error, or if the step is superseded in the queue.
func (m *Member) submit(s *step) error {
	s.arrived = time.Now()
	start, err := m.lanes.add(s)
	if start {
		if err = m.start(s); err != nil {
			m.advance(s, err)
		}
	}
	return err
}

// command is Conn.Command in the order of the lane.
func (m *Member) command(ctx context.Context, kind stepKind, c protocol.Command, done clientapi.Answer) error {
	return m.submit(&step{kind: kind, ctx: ctx, command: c, done: done})
}

// advance starts the step after s.
func (m *Member) advance(s *step, err error) {
	for s = m.lanes.finish(s, err); s != nil; s = m.lanes.finish(s, err) {
		if err = m.start(s); err == nil {
			return
		}
		s.done(nil, err)
	}
}

// background is an clientapi.Conn that can run a job beside Receive. The job may send
// commands, also while the connection is ending.
type background interface {
	Background(ctx context.Context, lane string, job func(context.Context)) error
}

func (m *Member) start(s *step) error {
	m.lanes.mu.Lock()
	canceled := s.canceled && s.simple
	m.lanes.mu.Unlock()
	if canceled {
		return refused("a later command canceled the goal for robot %q before it was sent", s.command.Robot)
	}
	if s.prepare == nil {
		return m.send(s)
	}
	conn, ok := m.Conn.(background)
	if !ok {
		return m.prepareAndSend(s.ctx, s)
	}
	return conn.Background(s.ctx, s.command.Robot, func(ctx context.Context) {
		if err := m.prepareAndSend(ctx, s); err != nil {
			s.done(nil, err)
			m.advance(s, err)
		}
	})
}

func (m *Member) prepareAndSend(ctx context.Context, s *step) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.lanes.mu.Lock()
	if s.cancel = cancel; s.canceled {
		cancel()
	}
	m.lanes.mu.Unlock()
	s.command.Args, err = s.prepare(ctx)
	if ctx.Err() != nil {
		return refused("a later command canceled the goal for robot %q while it waited for a pose", s.command.Robot)
	}
	if err != nil {
		return err
	}
	return m.send(s)
}

// send passes a step to the connection, with the rest of its ttl.
func (m *Member) send(s *step) error {
	command := s.command
	if command.TTL == 0 {
		command.TTL = defaultTTL.Seconds()
	}
	if command.TTL -= time.Since(s.arrived).Seconds(); command.TTL <= 0 {
		return &protocol.Problem{Code: protocol.Unavailable, Message: command.Name + " expired while it waited for robot " + command.Robot}
	}
	err := m.Conn.Command(s.ctx, command, func(result any, err error) {
		s.done(result, err)
		m.advance(s, err)
	})
	m.lanes.mu.Lock()
	defer m.lanes.mu.Unlock()
	s.isSent = true
	return err
}
