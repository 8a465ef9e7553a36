package callboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/subscribe/protocol"
)

// Times are in seconds.
const (
	velocityBound   = 0.5  // that a velocity outlasts the step that sent or extended it
	extendBelow     = 0.45 // left
	longestVelocity = 3600 // that a broker accepts
	// A velocity or extension delays the robot's next command by at most streamInterval. Of those
	// that are then still unanswered, there are at most maxLaneOverlap for a robot.
	streamInterval = 0.08
	maxLaneOverlap = 12
	haltTTL        = 1
	eventDelay     = 1 // within which the broker reports an interruption
	tooSlow        = "the loop did not renew it within 0.5 s"
	takesNoPattern = "a live loop renews the velocity of each robot, so it takes no pattern; name each robot"
	renewedLate    = "it was renewed too late, because the loop sends more commands than the connection carries"
)

// drive sends the commands of live steps. A velocity is bounded, and extended while the
// loop advances.
type drive struct {
	client  *Client
	log     *slog.Logger
	epoch   time.Time
	workers sync.WaitGroup

	mu          sync.Mutex
	lanes       map[string]*lane
	refusal     error // the first
	limitedBy   map[string][]string
	interrupted map[string]string
}

// lane paces one robot's commands, so that a slow robot cannot fill the client's queue.
type lane struct {
	robot      string
	jobs       []*job // that wait
	latest     *job   // to be queued
	lastSent   *job
	awaited    *job // the next job waits for its answer
	unanswered int
	running    *velocity
	goal       bool // one may be running

	confirmedUntil float64 // the latest deadline that the broker has confirmed since the robot started; 0: none
}

type velocity struct {
	index       *int    // of its device
	until       float64 // the broker's deadline, if all extensions succeed
	hasDuration bool    // the controller gave one
	why         string  // it is no longer extended
}

type job struct {
	command  Command
	velocity *velocity // that the command starts or extends
	until    float64   // with velocity: gives the command's last argument
}

func newDrive(c *Client) *drive {
	return &drive{client: c, log: visibleLogger(c.log), epoch: time.Now(), lanes: map[string]*lane{}, interrupted: map[string]string{}}
}

func (d *drive) now() float64 { return time.Since(d.epoch).Seconds() }

// turn starts a step's commands, and extends the velocities that they leave running.
func (d *drive) turn(batch []StepCommand, silent map[string]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.now()
	for _, l := range d.lanes {
		if v := l.running; v != nil && now >= v.until {
			d.expire(l, v)
		}
	}
	for _, c := range batch {
		d.start(Command{Robot: c.Robot, Interface: c.Interface, Index: c.Index, Name: c.Name, Args: c.Args}, now)
	}
	for _, c := range batch { // only now, because a step's velocity replaces its earlier one
		d.advance(d.lanes[c.Robot])
	}
	for _, l := range d.lanes {
		if v := l.running; v != nil && l.awaited == nil && v.until < now+extendBelow {
			if v.why = cmp.Or(v.why, silent[l.robot]); v.why == "" {
				v.until = now + velocityBound
				l.latest = &job{command: Command{Robot: l.robot, Index: v.index, Name: "extend"}, velocity: v, until: v.until}
				d.send(l, l.latest)
			}
		}
	}
}

func (d *drive) refused() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.refusal
}

// noteInterrupted takes the broker's event. The answers to the loop's own commands report their interruptions sooner.
func (d *drive) noteInterrupted(robot, reason string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	l := d.lanes[robot]
	isOfLoop := l != nil && (l.running != nil || l.confirmedUntil > 0 && d.now() < l.confirmedUntil+eventDelay)
	if !isOfLoop {
		d.interrupted[robot] = reason
	}
}

// report returns the reductions and interruptions since the last call.
func (d *drive) report() (limitedBy map[string][]string, interrupted map[string]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	limitedBy = d.limitedBy
	d.limitedBy = nil
	if len(d.interrupted) > 0 {
		interrupted = d.interrupted
		d.interrupted = map[string]string{}
	}
	return limitedBy, interrupted
}

// halt stops the robots that the loop drives, and waits for all answers.
func (d *drive) halt() {
	d.mu.Lock()
	now := d.now()
	for _, l := range d.lanes {
		if l.goal || l.running != nil && now < l.running.until {
			d.start(Command{Robot: l.robot, Name: "stop", TTL: haltTTL}, now)
		}
	}
	d.mu.Unlock()
	d.workers.Wait()
}

// start adds a command to its lane, or sends it if it must not wait. It requires d.mu, as do the methods below.
func (d *drive) start(c Command, now float64) {
	l := d.lanes[c.Robot]
	if l == nil {
		l = &lane{robot: c.Robot}
		d.lanes[c.Robot] = l
	}
	j := &job{command: c}
	if c.Name == "velocity" && c.HasPattern() {
		d.failed(l, j, &Error{Code: protocol.BadMessage, Message: takesNoPattern})
		return
	}
	if speeds, lasts := splitVelocity(c); lasts > 0 {
		v := &velocity{index: c.Index, until: now + velocityBound, hasDuration: !math.IsInf(lasts, 1)}
		j.command.Args = speeds
		j.command.Untimed = true
		if v.hasDuration {
			j.command.EndsAfter = lasts
		}
		j.velocity = v
		j.until = v.until
		if l.running == nil {
			l.confirmedUntil = 0
		}
		if l.running = nil; moves(speeds) {
			l.running = v
		}
		if n := len(l.jobs) - 1; n >= 0 && l.jobs[n].velocity != nil && sameIndex(l.jobs[n].velocity.index, c.Index) {
			l.jobs = l.jobs[:n] // it would be replaced at once
		}
	} else if c.Name == "stop" || c.Name == "goto" || c.Name == "goal" {
		l.running, l.goal = nil, l.goal || c.Name != "stop"
	} else if c.Name == protocol.CommandReset {
		d.forgetVelocities(c)
	}
	l.latest = j
	if endsMotions(c) {
		d.cancelMotions(c)
	}
	isUrgent := isHalt(c) && !l.repeatsZero(j)
	if isUrgent || c.HasPattern() {
		d.flush(c)
		d.send(l, j)
	} else {
		l.jobs = append(l.jobs, j)
	}
}

// expire gives up a velocity that was not extended in time. Only the broker knows whether its duration
// had passed first, because that counts the robot's time.
func (d *drive) expire(l *lane, v *velocity) {
	l.running = nil
	why := cmp.Or(v.why, tooSlow)
	if !v.hasDuration {
		d.interrupt(l, why)
		return
	}
	r, err := d.request(&job{command: Command{Robot: l.robot, Index: v.index, Name: "extend", Args: []any{0}}})
	d.workers.Go(func() {
		var result json.RawMessage
		if err == nil {
			result, _ = d.client.awaitReply(context.Background(), r) // an error has no result
		}
		if len(result) == 0 || !protocol.IsFinished(result) {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.interrupt(l, why)
		}
	})
}

// forgetVelocities stops extending the velocities that a reset ends.
func (d *drive) forgetVelocities(reset Command) {
	for _, l := range d.lanesOf(reset) {
		if shareRobot(reset, Command{Robot: l.robot}) {
			l.running = nil
		}
	}
}

// repeatsZero reports whether a halt only renews the velocity of 0 that was sent last.
func (l *lane) repeatsZero(halt *job) bool {
	last := l.lastSent
	if last == nil || last.velocity == nil || halt.velocity == nil {
		return false
	}
	return isHalt(last.command) && sameIndex(last.command.Index, halt.command.Index)
}

// take removes the waiting jobs that match, and returns them.
func (l *lane) take(matches func(Command) bool) (taken []*job) {
	l.jobs = slices.DeleteFunc(l.jobs, func(j *job) bool {
		if !matches(j.command) {
			return false
		}
		taken = append(taken, j)
		return true
	})
	return taken
}

// lanesOf returns the lanes that a command may concern.
func (d *drive) lanesOf(c Command) []*lane {
	if c.HasPattern() {
		return slices.Collect(maps.Values(d.lanes))
	}
	return []*lane{d.lanes[c.Robot]}
}

// cancelMotions removes the waiting jobs that would undo a halt. A velocity that the loop has replaced is no loss.
func (d *drive) cancelMotions(halt Command) {
	for _, l := range d.lanesOf(halt) {
		for _, j := range l.take(func(waiting Command) bool { return cancels(halt, waiting) }) {
			if j.velocity == nil || j.velocity == l.running {
				d.failed(l, j, cancelledBy(halt))
			}
		}
	}
}

// flush sends the waiting jobs of a command's robots, so that it follows them.
func (d *drive) flush(c Command) {
	for _, l := range d.lanesOf(c) {
		for _, j := range l.take(func(waiting Command) bool { return shareRobot(c, waiting) }) {
			d.send(l, j)
		}
	}
}

func sameIndex(a, b *int) bool { return a == b || a != nil && b != nil && *a == *b }

// splitVelocity returns a velocity's three speeds and how long it should last. That is 0
// for another command, and if the broker has to judge the arguments.
func splitVelocity(c Command) (speeds []any, lasts float64) {
	if c.Name != "velocity" {
		return nil, 0
	}
	var args []any // as the broker sees them, with numbers of any type as float64
	if text, err := json.Marshal(c.Args); err != nil || json.Unmarshal(text, &args) != nil || len(args) < 1 || len(args) > 4 {
		return nil, 0
	}
	if len(args) < 4 {
		return append(args, 0.0, 0.0)[:3], math.Inf(1)
	}
	if lasts, _ = args[3].(float64); lasts > longestVelocity {
		return nil, 0
	}
	return args[:3], lasts
}

// advance sends a lane's next job, unless it must wait for an answer.
func (d *drive) advance(l *lane) {
	if l.awaited == nil && len(l.jobs) > 0 {
		j := l.jobs[0]
		l.jobs = l.jobs[1:]
		d.send(l, j)
	}
}

// send passes a job to the client's queue, and later records its outcome.
func (d *drive) send(l *lane, j *job) {
	l.lastSent = j
	l.awaited = j
	l.unanswered++
	r, err := d.request(j)
	if j.velocity != nil {
		d.limitWait(l, j)
	}
	d.workers.Go(func() {
		var result json.RawMessage
		if err == nil {
			result, err = d.client.awaitReply(context.Background(), r)
		}
		if err == nil && j.command.HasPattern() {
			_, err = requireConfirmed(result)
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		if err == nil {
			d.succeeded(l, j, result)
		} else {
			d.failed(l, j, err)
		}
		l.unanswered--
		if l.awaited == j {
			l.awaited = nil
			d.advance(l)
		}
	})
}

// limitWait lets a lane continue without the answer to a velocity or extension, if that is slow.
func (d *drive) limitWait(l *lane, j *job) {
	time.AfterFunc(time.Duration(streamInterval*float64(time.Second)), func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		switch {
		case l.awaited != j:
		case l.unanswered <= maxLaneOverlap && d.client.mayOverlap(j.command):
			l.awaited = nil
			d.advance(l)
		default:
			d.limitWait(l, j)
		}
	})
}

func (d *drive) request(j *job) (*request, error) {
	if j.velocity != nil {
		left := j.until - d.now()
		if left <= 0 {
			return nil, &Error{Code: protocol.Unavailable, Message: "the velocity expired behind earlier commands"}
		}
		j.command.Args = append(j.command.Args, left)
	}
	if err := checkCommand(j.command); err != nil {
		return nil, err
	}
	r := d.client.newRequest(commandMessage(j.command))
	r.isStreamed = j.velocity != nil && j.command.Name == "velocity"
	return r, d.client.addRequest(r)
}

func (d *drive) succeeded(l *lane, j *job, result json.RawMessage) {
	if c := j.command; (c.Name == "velocity" || c.Name == "stop") && c.Index == nil && l.latest == j {
		l.goal = false
	}
	if l.running == j.velocity && len(result) > 0 && protocol.IsFinished(result) {
		l.running = nil
	}
	if j.velocity != nil && l.running != nil {
		d.confirm(l, j)
	}
	if rules := LimitedBy(result); rules != nil {
		if d.limitedBy == nil {
			d.limitedBy = map[string][]string{}
		}
		d.limitedBy[l.robot] = rules
	}
}

// confirm reports a velocity that the queue has delayed beyond the end of the one before. Without a
// backlog, only the reply may be late. The broker itself refuses a late extension. It requires d.mu.
func (d *drive) confirm(l *lane, j *job) {
	isLate := l.confirmedUntil > 0 && d.now() > l.confirmedUntil
	if isLate && j.command.Name == "velocity" && d.client.isBacklogged() {
		d.interrupt(l, renewedLate)
	}
	l.confirmedUntil = max(l.confirmedUntil, j.until)
}

func (d *drive) failed(l *lane, j *job, err error) {
	e := &Error{Message: err.Error()}
	errors.As(err, &e)
	switch v := j.velocity; {
	case v != nil && l.latest != j && isSuperseded(e): // the later command has its own answer
	case j.command.HasPattern() && isOvertaken(e) && l.latest != j && l.latest.command.Name == j.command.Name: // likewise
	case v != nil && j.command.Name == "extend":
		v.why = "the broker did not extend it: " + e.Message
		if e.Code == protocol.Conflict && l.running == v {
			l.running = nil
			d.interrupt(l, v.why)
		}
	case refusedByHold(e.Code, e.Message), e.Code == protocol.Cancelled:
		if l.running == v {
			l.running = nil
		}
		d.interrupt(l, e.Message)
	case v != nil && (e.Code == protocol.Unavailable || e.Code == protocol.Overloaded || errors.Is(err, ErrLost)):
		v.why = e.Message
		d.interrupt(l, v.why)
	case isOvertaken(e) && !j.command.HasPattern(), awaitedReset(e) && j.command.Name != protocol.CommandReset:
		d.interrupt(l, e.Message)
	default:
		err = fmt.Errorf("command %q for robot %q: %w", j.command.Name, l.robot, err)
		d.log.Warn("a step's command failed", "error", err) // the loop may have been left
		d.refusal = cmp.Or(d.refusal, err)
	}
}

// isSuperseded reports whether a broker dropped a command in favour of a later one.
func isSuperseded(e *Error) bool {
	return e.Code == protocol.Unavailable && strings.Contains(e.Message, "a later command of the same client")
}

// isOvertaken reports whether a broker dropped or interrupted a command for a later one.
func isOvertaken(e *Error) bool {
	return isSuperseded(e) || e.Code == protocol.Unavailable && strings.Contains(e.Message, "of the same client interrupted it")
}

// awaitedReset reports whether a motion expired while its robot was being reset.
func awaitedReset(e *Error) bool {
	return e.Code == protocol.Unavailable && strings.Contains(e.Message, " is being reset;")
}

func (d *drive) interrupt(l *lane, why string) {
	d.interrupted[l.robot] = why
	d.client.mu.Lock()
	defer d.client.mu.Unlock()
	d.client.warnOfInterruption(l.robot, why)
}
