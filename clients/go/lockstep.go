package callboard

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"callboard/subscribe/protocol"
)

// StepCommand is a command that is sent with a step.
type StepCommand = protocol.StepCommand

// Step is one step of a simulation, or of live robots. Its methods may be called from any goroutine.
type Step struct {
	Number        uint64  // from 1
	Time          float64 // simulated or recorded seconds; live: real seconds since the first loop began
	Done          bool    // this is the last step, so its commands are not sent; never live
	Notifications []*Notification
	// LimitedBy lists by robot the rules that reduced a velocity queued in the previous step.
	// Live, it covers the answers that have arrived since then.
	LimitedBy map[string][]string
	// Skipped counts the live readings since the previous step that newer ones replaced,
	// or that the broker lost.
	Skipped uint64
	// Interrupted says by robot why a live velocity ended early or did not start, or that a
	// hold refused a motion.
	Interrupted map[string]string

	client *Client
}

// Command queues a command, which takes effect before the next step.
func (s *Step) Command(command StepCommand) {
	command.Args = slices.Clone(command.Args)
	s.client.mu.Lock()
	defer s.client.mu.Unlock()
	s.client.lockstep.batch = append(s.client.lockstep.batch, command)
}

// Velocity queues a velocity command, in m/s and rad/s.
func (s *Step) Velocity(robot string, forward, sideways, turn float64) {
	s.Command(StepCommand{Robot: robot, Name: "velocity", Args: []any{forward, sideways, turn}})
}

// lockstep is the state of Steps.
type lockstep struct {
	batch []StepCommand // guarded by Client.mu

	loop   sync.Mutex // held by the running loop; guards the rest
	conn   *connection
	live   *live  // nil unless the broker is a live one
	number uint64 // of the last step
	done   bool
	err    error
}

// takeBatch empties the batch and returns its commands. Client.mu is held.
func (l *lockstep) takeBatch() ([]StepCommand, error) {
	batch := l.batch
	l.batch = nil
	for _, command := range batch {
		if err := checkStepCommand(command); err != nil {
			return nil, fmt.Errorf("callboard: %q for robot %q: %w", command.Name, command.Robot, err)
		}
	}
	return batch, nil
}

// stepped marks the end of a step in the event queue.
type stepped struct{ protocol.Stepped }

func (*stepped) event() {}

// Steps drives the simulation of `callboard run`. Each iteration sends the queued
// commands, advances the world by one step and yields all of that step's
// notifications. A loop that was left can be resumed.
//
// Against a live broker, the readings pace the loop and it survives a lost connection. A
// velocity ends 0.5 s after the loop last advanced, and leaving the loop stops the robots.
// On a replay, a step has the notifications of one timestamp, none is skipped, and the last step is Done.
//
// An error is final: a refused command or failed subscription (*Error), a lost
// connection (ErrLost), or the end of ctx. Steps consumes Events, so the program
// must not read them, nor set Config.Handle or Config.HandleMany.
func (c *Client) Steps(ctx context.Context) iter.Seq2[*Step, error] {
	return func(yield func(*Step, error) bool) {
		l := &c.lockstep
		if c.events == nil || !l.loop.TryLock() {
			yield(nil, errors.New("callboard: Steps cannot be used with Handle, HandleMany or another Steps loop"))
			return
		}
		defer l.loop.Unlock()
		c.queue.lockstep.Store(l.live == nil)
		defer c.queue.lockstep.Store(false)
		c.startListening()
		defer func() { l.live.leave() }()
		for !l.done && l.err == nil {
			var step *Step
			if step, l.err = c.step(ctx); l.err != nil {
				break
			}
			if l.number = step.Number; !yield(step, nil) {
				return
			}
		}
		if l.err != nil {
			l.live.leave() // first, because the program may exit on the error
			yield(nil, l.err)
		}
	}
}

// step advances the simulation once.
func (c *Client) step(ctx context.Context) (*Step, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if l := &c.lockstep; l.live != nil {
		step, err := l.live.step(ctx)
		if err == nil {
			step.Number = l.number + 1
			l.done = step.Done
		}
		return step, err
	}
	sent, err := c.sendStep()
	if err != nil {
		return nil, err
	}
	step := &Step{client: c}
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case event := <-c.events:
			switch e := event.(type) {
			case *Notification:
				step.Notifications = append(step.Notifications, e)
			case *stepped:
				step.Number, step.Time, step.Done = e.Step, e.Time, e.Done
				step.LimitedBy = e.limitedBy()
				step.Interrupted = e.removeHeld(sent)
				c.lockstep.done = e.Done
				return step, e.refusal(sent)
			default:
				if c.lockstep.number == 0 && refusesSteps(event) {
					c.queue.lockstep.Store(false)
					c.lockstep.live = newLive(c, step.Notifications)
					return c.step(ctx)
				}
				if err := c.stepFailure(event); err != nil {
					return nil, err
				}
			}
		}
	}
}

// refusesSteps recognizes a live broker's answer to a step message.
func refusesSteps(event Event) bool {
	f, ok := event.(*Failure)
	return ok && f.ID == "" && f.Code == protocol.BadMessage && strings.Contains(f.Message, `"step"`)
}

// sendStep requests a step and returns the commands that were sent with it.
func (c *Client) sendStep() ([]StepCommand, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &c.lockstep
	if c.ended {
		return nil, c.closedError()
	}
	if c.conn == nil || l.conn != nil && l.conn != c.conn {
		return nil, ErrLost
	}
	l.conn = c.conn
	sent, err := l.takeBatch()
	if err != nil {
		return nil, err
	}
	text, err := encode(protocol.Step{Op: protocol.OpStep, Commands: sent})
	if err != nil {
		return nil, err
	}
	if err := checkLength(text); err != nil {
		return nil, err
	}
	l.conn.enqueue(text)
	return sent, nil
}

// stepFailure returns an error if the event means that the step will be incomplete.
func (c *Client) stepFailure(event Event) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch e := event.(type) {
	case nil:
		return c.closedError()
	case *Failure:
		return &e.Error
	case *Fault:
		return e
	case *Gap:
		if e.Source == PreviousSession {
			return nil
		}
		return fmt.Errorf("callboard: notifications from %s are missing: %s", e.Source, e.Why)
	case *Detached:
		return fmt.Errorf("%w: %w", ErrLost, e.Err)
	case *Attached:
		if c.conn != nil && c.conn != c.lockstep.conn {
			return ErrLost
		}
	}
	return nil
}

func (s *stepped) limitedBy() map[string][]string {
	if len(s.Limited) == 0 {
		return nil
	}
	rules := map[string][]string{}
	for _, l := range s.Limited {
		rules[l.Robot] = l.LimitedBy
	}
	return rules
}

// removeHeld removes the errors of motions that a hold refused, and returns them by robot.
func (s *stepped) removeHeld(sent []StepCommand) (held map[string]string) {
	var others []protocol.StepError
	for _, e := range s.Errors {
		if e.Index < 0 || e.Index >= len(sent) || !refusedByHold(e.Code, e.Message) {
			others = append(others, e)
			continue
		}
		if held == nil {
			held = map[string]string{}
		}
		held[sent[e.Index].Robot] = e.Message
	}
	s.Errors = others
	return held
}

// refusal returns the error of the first refused command, or nil.
func (s *stepped) refusal(sent []StepCommand) error {
	if len(s.Errors) == 0 {
		return nil
	}
	e := s.Errors[0]
	if e.Index >= 0 && e.Index < len(sent) {
		e.Message = fmt.Sprintf("command %q for robot %q: %s", sent[e.Index].Name, sent[e.Index].Robot, e.Message)
	}
	return &Error{Code: e.Code, Message: e.Message}
}

func (c *Client) takeStepped(conn *connection, text []byte) error {
	s := &stepped{}
	if err := decode(text, &s.Stepped, checkStepped); err != nil || !c.queue.lockstep.Load() {
		return err
	}
	return c.locked(conn, func() error { return c.push(item{event: s}) })
}

func checkStepped(s *protocol.Stepped) error {
	if s.Step < 1 {
		return fmt.Errorf("step is %d or missing; expected a positive integer", s.Step)
	}
	return nil
}
