package commands

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/subscribe/protocol"
)

// longestTTL is the longest ttl that robots accept.
const longestTTL = time.Hour

var (
	errExpired     = errors.New("it expired before it could be sent")
	errOvertaken   = errors.New("a later command of the same client arrived first")
	errReplaced    = errors.New("a later command of the same client replaced it")
	errInterrupted = errors.New("a hold of the same client interrupted it; it may have been executed")
	errPreempted   = errors.New("a stop of the same client interrupted it; it may have been executed")
)

// order keeps a client's command to a robot from starting after a later one.
type order struct {
	mu    sync.Mutex
	turns map[[2]string]*turn // by robot and stream
	swept time.Time
}

type turn struct {
	used time.Time // guarded by order.mu

	mu           sync.Mutex
	last         expiry.Position // the latest command that has started
	unheld       expiry.Position // the latest release or take that has succeeded
	newest       expiry.Position // the latest command that has arrived
	newestMotion expiry.Motion
	running      bool
	motion       expiry.Motion           // of the running command
	interrupt    context.CancelCauseFunc // of the running command; nil for a hold
	changed      chan struct{}           // closed when that ends; nil if nobody waits
}

// run calls command after the stream's earlier commands for the robot.
func (o *order) run(ctx context.Context, e *envelope, command func(context.Context) (any, error)) (any, error) {
	if e.Ticket.Position.Stream == "" {
		return command(ctx)
	}
	ctx, interrupt := context.WithCancelCause(ctx)
	defer interrupt(nil)
	t := o.turn([2]string{e.Robot, e.Ticket.Position.Stream})
	if err := t.enter(ctx, e, interrupt); err != nil {
		return nil, e.dropped(err.Error())
	}
	result, err := command(ctx)
	t.leave(e, err == nil)
	if cause := context.Cause(ctx); err != nil && (errors.Is(cause, errInterrupted) || errors.Is(cause, errPreempted)) {
		err = &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf("%s: %.64s: %v", e.Robot, e.Name, cause)}
	}
	return result, err
}

// enter waits until the command may start.
func (t *turn) enter(ctx context.Context, e *envelope, interrupt context.CancelCauseFunc) error {
	position := e.Ticket.Position
	holds := e.Name == protocol.CommandHold
	motion := expiry.MotionOf(e.Sender, e.Command)
	predecessor := e.Ticket.After.Last(e.Robot)
	var patience <-chan time.Time
	overdue := false
	t.mu.Lock()
	defer t.mu.Unlock()
	if !position.Precedes(t.newest) {
		t.newest = position
		t.newestMotion = motion
	}
	for t.running || !overdue && !t.hasStarted(position, predecessor) {
		if holds && overdue && t.interrupt != nil && !position.Precedes(t.unheld) {
			t.interrupt(errInterrupted)
		}
		if overdue && t.running && motion.Preempts(t.motion) && !position.Precedes(t.last) {
			t.interrupt(errPreempted)
		}
		if patience == nil {
			patience = time.After(patienceOf(e.Name))
		}
		if t.changed == nil {
			t.changed = make(chan struct{})
		}
		changed := t.changed
		t.mu.Unlock()
		select {
		case <-changed:
		case <-patience:
			overdue = true
		case <-ctx.Done():
		}
		t.mu.Lock()
		if ctx.Err() != nil {
			return errExpired
		}
	}
	// A robot that is slower than a stream of velocities skips to the newest.
	isReplaced := position.Precedes(t.newest) && t.newestMotion.Replaces(motion) && !t.newestMotion.Halts()
	if isReplaced && patience != nil {
		return errReplaced
	}
	if !position.Precedes(t.last) {
		t.last = position
	} else if !holds || position.Precedes(t.unheld) {
		return errOvertaken
	}
	t.running = true
	t.motion = motion
	if !holds {
		t.interrupt = interrupt
	}
	return nil
}

// patienceOf returns how long a command waits for a predecessor, which may have been lost.
func patienceOf(command string) time.Duration {
	if command == "stop" || command == protocol.CommandHold {
		return expiry.StopPatience
	}
	return time.Second
}

// hasStarted reports whether the command with a number on p's connection, or a later one, has started.
func (t *turn) hasStarted(p expiry.Position, number uint64) bool {
	return number == 0 || t.last.Connection == p.Connection && t.last.Number >= number
}

func (t *turn) leave(e *envelope, succeeded bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if succeeded && (e.Name == protocol.CommandRelease || e.Name == protocol.CommandTake) {
		t.unheld = e.Ticket.Position
	}
	t.running = false
	t.interrupt = nil
	if t.changed != nil {
		close(t.changed)
		t.changed = nil
	}
}

func (o *order) turn(key [2]string) *turn {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	if now.Sub(o.swept) > time.Minute {
		o.swept = now
		maps.DeleteFunc(o.turns, func(_ [2]string, t *turn) bool { return now.Sub(t.used) > longestTTL })
	}
	if o.turns == nil {
		o.turns = map[[2]string]*turn{}
	}
	if o.turns[key] == nil {
		o.turns[key] = &turn{}
	}
	o.turns[key].used = now
	return o.turns[key]
}
