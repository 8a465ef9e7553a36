package callboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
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
	warnEvery      = 10 // for each robot
	tooSlow        = "the loop did not renew it within 0.5 s"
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
	deferred    []deferredCommand // a pattern waits for all lanes, and they wait for it
	pattern     *lane             // of the latest pattern
	refusal     error             // the first
	limitedBy   map[string][]string
	interrupted map[string]string
}

type deferredCommand struct {
	command Command
	issued  float64
}

// lane holds one robot's commands, which are sent in order.
type lane struct {
	robot   string
	jobs    []*job
	latest  *job // to be queued
	working bool
	overlap int // unanswered jobs that the worker no longer waits for
	running *velocity
	goal    bool // one may be running
	warned  float64

	confirmedUntil float64 // the latest deadline that the broker has confirmed since the robot started; 0: none
}

type velocity struct {
	index *int    // of its device
	until float64 // the broker's deadline, if all extensions succeed
	end   float64 // of the duration that the controller gave
	why   string  // it is no longer extended
}

type job struct {
	command  Command
	velocity *velocity // that the command starts or extends
	until    float64   // with velocity: gives the command's last argument
}

func newDrive(c *Client) *drive {
	return &drive{client: c, log: visibleLogger(c.log), epoch: time.Now(), lanes: map[string]*lane{}}
}

func (d *drive) now() float64 { return time.Since(d.epoch).Seconds() }

// turn starts a step's commands, and extends the velocities that they leave running.
func (d *drive) turn(batch []StepCommand, silent map[string]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.now()
	for _, l := range d.lanes {
		if v := l.running; v != nil && now >= v.until {
			if l.running = nil; v.until < v.end {
				d.interrupt(l, cmp.Or(v.why, tooSlow))
			}
		}
	}
	for _, c := range batch {
		d.deferred = append(d.deferred, deferredCommand{Command{Robot: c.Robot, Interface: c.Interface, Index: c.Index, Name: c.Name, Args: c.Args}, now})
	}
	d.startDeferred()
	if len(d.deferred) > 0 { // they may end the velocities
		return
	}
	for _, l := range d.lanes {
		if v := l.running; v != nil && !l.working && v.until < min(v.end, now+extendBelow) {
			if v.why = cmp.Or(v.why, silent[l.robot]); v.why == "" {
				v.until = min(v.end, now+velocityBound)
				d.queue(l, &job{command: Command{Robot: l.robot, Index: v.index, Name: "extend"}, velocity: v, until: v.until})
			}
		}
	}
}

// startDeferred starts commands up to the first that must wait. It requires d.mu.
func (d *drive) startDeferred() {
	for len(d.deferred) > 0 && (d.pattern == nil || !d.pattern.working) {
		next := d.deferred[0]
		if next.command.HasPattern() && d.isSending() {
			return
		}
		d.deferred = d.deferred[1:]
		d.start(next.command, next.issued)
		if next.command.HasPattern() {
			d.pattern = d.lanes[next.command.Robot]
		}
	}
}

func (d *drive) isSending() bool {
	for _, l := range d.lanes {
		if l.working || l.overlap > 0 {
			return true
		}
	}
	return false
}

func (d *drive) refused() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.refusal
}

// report returns the reductions and interruptions since the last call.
func (d *drive) report() (limitedBy map[string][]string, interrupted map[string]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	limitedBy, interrupted = d.limitedBy, d.interrupted
	d.limitedBy, d.interrupted = nil, nil
	return limitedBy, interrupted
}

// halt stops the robots that the loop drives, and waits for all answers.
func (d *drive) halt() {
	d.mu.Lock()
	if len(d.deferred) > 0 {
		d.mu.Unlock()
		d.workers.Wait()
		d.mu.Lock()
	}
	now := d.now()
	for _, l := range d.lanes {
		if l.goal || l.running != nil && now < l.running.until {
			d.start(Command{Robot: l.robot, Name: "stop", TTL: haltTTL}, now)
		}
	}
	d.mu.Unlock()
	d.workers.Wait()
}

// start requires d.mu, as do queue, succeeded, failed and interrupt.
func (d *drive) start(c Command, now float64) {
	l := d.lanes[c.Robot]
	if l == nil {
		l = &lane{robot: c.Robot, warned: math.Inf(-1)}
		d.lanes[c.Robot] = l
	}
	j := &job{command: c}
	if speeds, lasts := splitVelocity(c); lasts > 0 {
		v := &velocity{index: c.Index, until: now + min(lasts, velocityBound), end: now + lasts}
		j.command.Args, j.command.Untimed, j.velocity, j.until = speeds, math.IsInf(lasts, 1), v, v.until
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
	}
	d.queue(l, j)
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

func (d *drive) queue(l *lane, j *job) {
	l.latest = j
	l.jobs = append(l.jobs, j)
	if !l.working {
		l.working = true
		d.workers.Go(func() { d.work(l) })
	}
}

func (d *drive) work(l *lane) {
	for more := true; more; {
		d.mu.Lock()
		j := l.jobs[0]
		l.jobs = l.jobs[1:]
		d.mu.Unlock()
		answered := d.send(l, j)
		if !d.overlaps(l, j, answered) {
			<-answered
		}
		d.mu.Lock()
		more = len(l.jobs) > 0
		l.working = more
		d.startDeferred()
		d.mu.Unlock()
	}
}

// overlaps reports whether the lane continues without a job's answer, because that is slow.
func (d *drive) overlaps(l *lane, j *job, answered <-chan struct{}) bool {
	if j.command.HasPattern() {
		return false
	}
	for mayPass := false; !mayPass; mayPass = d.mayPass(l, j) {
		select {
		case <-answered:
			return false
		case <-time.After(time.Duration(streamInterval * float64(time.Second))):
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	l.overlap++
	d.workers.Go(func() {
		<-answered
		d.mu.Lock()
		defer d.mu.Unlock()
		l.overlap--
		d.startDeferred()
	})
	return true
}

// mayPass reports whether a lane's next job may go before the answer to j. A stop passes any job
// that may still be queued, and cancels it if it is a motion.
func (d *drive) mayPass(l *lane, j *job) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	delaysHalt := slices.ContainsFunc(l.jobs, func(later *job) bool { return isHalt(later.command) })
	if delaysHalt && d.client.isBacklogged() {
		return true
	}
	return j.velocity != nil && l.overlap < maxLaneOverlap && d.client.mayOverlap(j.command)
}

// send sends a job. The channel is closed once its outcome is recorded.
func (d *drive) send(l *lane, j *job) <-chan struct{} {
	answered := make(chan struct{})
	r, err := d.request(j)
	d.workers.Go(func() {
		defer close(answered)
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
	})
	return answered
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

func (d *drive) interrupt(l *lane, why string) {
	if d.interrupted == nil {
		d.interrupted = map[string]string{}
	}
	d.interrupted[l.robot] = why
	if now := d.now(); now-l.warned >= warnEvery {
		l.warned = now
		d.log.Warn("a velocity was interrupted", "robot", l.robot, "reason", why)
	}
}
