package lockstep

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"callboard/bridge/drive/leases"
	"callboard/bridge/robots/blind"
	"callboard/bridge/waits"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// How long the world waits for the other tasks of a controller, while one of them waits.
const (
	firstTaskTime = 100 * time.Millisecond // before the first step, when their number is unknown
	taskTime      = time.Second
)

// lastCallTime is how long a paced run waits after its end for a call, which then raises ended.
const lastCallTime = 2 * time.Second

// waiter is an open read or wait.
type waiter struct {
	from   *client
	robots []string
	poll   func(waits.World) bool
}

// waiters are the calls that let the world advance.
type waiters struct {
	open      []waiter
	expected  int    // how many were open at the last step
	steps     int64  // of the world
	hasAny    bool   // the controller has made one
	sawTheEnd bool   // one was open at the last step, or later
	warning   string // about the first call that has raced with the world
}

// isComplete reports whether all tasks of the controller wait, as far as that is known.
func (w *waiters) isComplete() bool { return len(w.open) > 0 && len(w.open) >= w.expected }

// patience returns how long the world waits for the tasks that have no open call.
func (w *waiters) patience() time.Duration {
	if w.expected == math.MaxInt {
		return firstTaskTime
	}
	return taskTime
}

// noteCall precedes a command, read or wait. The world has not waited for it if the open calls were enough.
func (c *Controller) noteCall() {
	if c.waiters.isComplete() && c.config.Pace == nil && c.waiters.warning == "" {
		c.waiters.warning = fmt.Sprintf("the run may not repeat: at %.13g s, the controller made a call while another of its calls was advancing the world", c.stepped.Time)
	}
}

// connectionRun is the waits.Run of a connection.
type connectionRun struct {
	*endpoint
	conn uint64
}

func (e *endpoint) RunOf(conn uint64) waits.Run { return connectionRun{e, conn} }

func (r connectionRun) NewReader(expressions map[string]string) (*subscribe.Reader, *protocol.Problem) {
	return r.controller.matcher.NewReader(expressions, nil)
}

func (r connectionRun) Await(robots []string, poll func(waits.World) bool) error {
	return r.with(r.conn, func(from *client) error {
		c := r.controller
		if !c.waiters.hasAny && c.now == 0 {
			c.waiters.expected = math.MaxInt // its other tasks may be about to begin
		}
		c.noteCall()
		c.waiters.hasAny = true
		c.waiters.sawTheEnd = c.stepped.Done
		c.eventLoop.acted = true
		w := waiter{from: from, robots: robots, poll: poll}
		c.restartTimeouts(w)
		c.waiters.open = append(c.waiters.open, w)
		c.pollWaiters() // it also finds those that have been ended
		return nil
	})
}

// pollWaiters answers the calls that are due.
func (c *Controller) pollWaiters() {
	c.waiters.open = slices.DeleteFunc(c.waiters.open, func(w waiter) bool {
		return c.clients[w.from.conn] == nil || w.poll(world{c, w.from})
	})
}

// countStep follows a step, and precedes its automatic stops.
func (c *Controller) countStep() {
	c.waiters.steps++
	c.waiters.expected = len(c.waiters.open)
	if c.stepping {
		c.waiters.expected++
	}
	c.waiters.sawTheEnd = len(c.waiters.open) > 0
	for _, w := range c.waiters.open {
		c.restartTimeouts(w)
	}
}

// restartTimeouts keeps the command timeouts of a waiting program's velocities from running.
func (c *Controller) restartTimeouts(w waiter) {
	for robot := range w.from.driven {
		if (leases.Wait{Robots: w.robots}).Covers(robot) {
			c.motion.NoteWait(c.now, w.from.sender, robot)
		}
	}
}

// command carries out a command outside a step, and remembers the velocities that can be interrupted.
func (c *Controller) command(sender string, m protocol.Command) (any, error) {
	c.noteCall()
	c.eventLoop.acted = true
	if m.Name != "velocity" {
		return c.motion.Command(sender, m)
	}
	if c.stepped.Done && c.waiters.hasAny && c.stepper == nil {
		return nil, waits.ErrEnded
	}
	result, err := c.motion.Command(sender, m)
	for _, from := range c.clients {
		if from.sender == sender && err == nil {
			from.driven[m.Robot] = true
		}
	}
	return result, err
}

// world is the waits.World of a connection.
type world struct {
	*Controller
	from *client
}

func (w world) Steps() int64 { return w.waiters.steps }

func (w world) TimeOf(robot string) float64 { return w.blind.ArrivalAt(robot, w.now) }

func (w world) IsOver() bool { return w.stepped.Done }

func (w world) Has(robot string) bool { return w.byName[robot] != nil }

func (w world) HasRead(robot string) bool {
	return w.Has(robot) && w.byName[robot].session.Stats().Readings > 0
}

func (w world) Read(robot string, x *subscribe.Reader) (subscribe.Present, error) {
	r := w.byName[robot]
	if r == nil {
		return subscribe.Present{}, problem(protocol.NotFound, "no robot is named "+strconv.Quote(robot)+" here")
	}
	if r.isAway {
		return subscribe.Present{Lack: condition.Lack{Cause: condition.Away}}, nil
	}
	if w.now > 0 {
		r.session.Review(w.blind.ArrivalAt(robot, w.now))
	}
	present := r.session.Read(x)
	isStarting := present.Lack.Cause == condition.NoReading && w.now < blind.Allowance
	present.IsUnsettled = present.IsUnsettled || isStarting
	return present, nil
}

func (w world) IsDriving(robot string) bool {
	return w.from.driven[robot] && w.motion.VelocityOf(w.from.sender, robot).IsRunning
}

func (w world) TakeEnded() (ended []leases.Velocity) {
	for _, robot := range sorting.Keys(w.from.driven) {
		if v := w.motion.VelocityOf(w.from.sender, robot); !v.IsRunning {
			ended = append(ended, v)
			delete(w.from.driven, robot)
		}
	}
	return ended
}
