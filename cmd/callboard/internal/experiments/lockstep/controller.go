// Package lockstep runs the controller of an experiment: a process that connects as an
// ordinary client and advances the simulation with step messages or waits. Programs does the same for
// unmodified Player programs, which advance it by reading.
//
// A broker's own parts check the controller: push the handshake, frames and messages,
// subscriptions and overlay the sessions, subscriptions and keys, and robots the commands.
//
// The caller's goroutine handles all messages, in order and between steps, so a run
// depends only on what the controller sends. Unless Config.Pace is set, the wall clock only
// detects a controller that hangs or is slow. With it, a controller need not send steps.
package lockstep

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"math"
	"slices"
	"strconv"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/publishing/hosting"
	"callboard/bridge/node"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/subscriptions"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// DefaultTimeout is the default of Config.Timeout.
const DefaultTimeout = 30 * time.Second

// stepHintWait is how long a connected controller may go without a first step before Config.Hint is called.
const stepHintWait = 3 * time.Second

// Stepper is the simulator of a run, as its controller sees it. robot is an index in Robots.
type Stepper interface {
	Robots() []string
	// Devices returns a robot's current devices. Its base is first.
	Devices(robot int) []*player.Device
	// Handle applies a command or request. It returns the decoded answer, and false for a refusal.
	Handle(robot int, h player.Header, body any) (answer any, ok bool)
	// Clock returns the simulated time in s.
	Clock() float64
}

// Config describes a controller and its world.
type Config struct {
	Command  string           // a shell command line
	Seed     uint64           // passed as CALLBOARD_SEED
	Env      []string         // further variables, as NAME=VALUE
	Timeout  time.Duration    // wall time for starting, for each step and for exiting
	Output   io.Writer        // receives the process's stdout and stderr; default: nobody
	Matching subscribe.Config // zones and proximity settings of its subscriptions
	World    string           // the world's name
	Stepper  Stepper          // its robots take the commands
	Interval time.Duration    // of a step
	Pace     Pacer            // if set, the world waits for the controller only before the first step
	// Settings returns a robot's base, speed limits and command timeout. Nil means the defaults.
	Settings func(robot string) config.Robot
	// Sent takes each command that a robot, by index, has accepted. Default: nobody does.
	Sent func(robot int, h player.Header, body any)
	// Share offers a robot's core the session of the controller's subscriptions. If it reports
	// true, the core passes on the robot's readings. Default: the Controller does.
	Share func(robot string, devices []*player.Device, clients *subscribe.Session) bool
	// Hint takes advice about a controller that seems stuck, before Timeout ends it. Default: nobody does.
	Hint func(text string)
	// Limits bounds the controller's messages and subscriptions. The zero value means the defaults.
	Limits config.Limits
}

// handle passes a message to a robot of the Stepper.
func (c *Config) handle(robot int, h player.Header, body any) (answer any, ok bool) {
	if answer, ok = c.Stepper.Handle(robot, h, body); ok && h.Type == player.Command && c.Sent != nil {
		c.Sent(robot, h, body)
	}
	return answer, ok
}

// microseconds rounds a time in s to the simulator's resolution.
func microseconds(s float64) time.Duration {
	return time.Duration(math.Round(s*1e6)) * time.Microsecond
}

// robot is a robot that the controller can read.
type robot struct {
	name      string
	world     string
	devices   []*player.Device
	session   *subscribe.Session
	shared    bool                // see Config.Share
	isAway    bool                // in a recorded outage
	published bool                // it is not simulated, so it takes no commands
	latest    map[player.Addr]any // the last payload of each published device
}

// Failure is the error of a controller that crashed, exited early or hung.
type Failure struct {
	Timeout bool
	Message string
	Stderr  string // the last few kilobytes
}

func (f *Failure) Error() string { return f.Message }

// Controller is a running controller. For each step, call Await and DeliverPublished, advance
// the world, pass its readings to Arrive and call Stepped. All methods belong to one goroutine.
type Controller struct {
	config   Config
	endpoint *endpoint
	process  *process
	matcher  *subscribe.Matcher
	offline  *subscribe.Offline
	overlay  *overlay.Broker
	motion   robots.Local
	robots   []*robot
	byName   map[string]*robot
	refusals refusals
	blind    *node.LocalBlindness
	now      time.Duration // simulated

	publishing hosting.Local

	lastReadings lastReadings

	clients  map[api.Conn]*client
	sets     subscriptions.Sets
	keys     map[subscribe.Key]*client
	welcomed bool             // a client has said hello
	stepper  *client          // the client that sent the first step
	stepping bool             // the world owes it a step
	stepCall call             // that step's, which Stepped ends
	stepped  protocol.Stepped // the last step, and the errors of the next

	answeredAt time.Time // when the last stepped message was sent
	endSent    bool      // that message ended the run
	responses  responseTimes
	eventLoop  eventLoop
	waiters    waiters
}

// Start opens the endpoint and starts the process. The caller must call Close.
func Start(config Config) (*Controller, error) {
	c, err := open(config)
	if err != nil {
		return nil, err
	}
	c.process, err = startProcess(config.Command, config.Output, config.Env, "CALLBOARD_URL="+c.endpoint.url, "CALLBOARD_SEED="+strconv.FormatUint(config.Seed, 10))
	if err != nil {
		c.endpoint.close()
		return nil, fmt.Errorf("starting the controller: %w", err)
	}
	return c, nil
}

// open returns a Controller without a process.
func open(cfg Config) (*Controller, error) {
	cfg.Timeout = cmp.Or(cfg.Timeout, DefaultTimeout)
	cfg.Matching.ConditionLength = cmp.Or(cfg.Limits.ConditionLength, cfg.Matching.ConditionLength)
	matcher, err := subscribe.New(cfg.Matching)
	if err != nil {
		return nil, err
	}
	c := &Controller{
		config: cfg, matcher: matcher, offline: matcher.NewOffline(), blind: node.NewLocalBlindness(matcher),
		byName: map[string]*robot{}, clients: map[api.Conn]*client{}, keys: map[subscribe.Key]*client{}, sets: subscriptions.Sets{},
	}
	c.offline.CompleteFirst = true // at a broker, robots have readings before a client subscribes
	c.motion.Settings = cfg.Settings
	c.publishing = hosting.Local{Robots: &c.motion, World: cfg.World, Memory: cfg.Limits.Memory}
	for i, name := range cfg.Stepper.Robots() {
		r := c.addRobot(name, cfg.worldOf(name), cfg.Stepper.Devices(i))
		var settings config.Robot
		if cfg.Settings != nil {
			settings = cfg.Settings(name)
		}
		c.motion.Add(name, settings, served(r.devices), func(h player.Header, body any) (any, bool) {
			_, isRecorded := cfg.Stepper.(Recorded)
			if moves, relevant := robots.MovesBase(h.Addr, body); relevant && !isRecorded {
				r.session.Commanded(moves)
			}
			return cfg.handle(i, h, body)
		})
	}
	if err := c.startOverlay(); err != nil {
		return nil, err
	}
	if c.endpoint, err = listen(c); err != nil {
		return nil, fmt.Errorf("listening for the controller: %w", err)
	}
	return c, nil
}

// addRobot starts the session of a robot.
func (c *Controller) addRobot(name, world string, devices []*player.Device) *robot {
	r := &robot{name: name, world: world, devices: devices}
	r.session = c.offline.NewSession(c.timed(subscribe.SessionConfig{
		Robot: name, World: world, Initial: true, Pack: true, Emit: c.notify, Failed: c.failed, Sight: c.blind.Sighted, Arrival: c.stepEnd,
	}))
	c.blind.Add(name, r.session)
	r.shared = c.config.Share != nil && c.config.Share(name, slices.Clone(devices), r.session)
	if !r.shared {
		r.session.Up(slices.Clone(devices))
	}
	c.robots = append(c.robots, r)
	c.byName[name] = r
	return r
}

// stepEnd returns the simulated time in s at which the readings of this step arrive.
func (c *Controller) stepEnd() float64 { return (c.now + c.config.Interval).Seconds() }

// simulated returns the robots that take commands.
func (c *Controller) simulated() []*robot { return c.robots[:len(c.config.Stepper.Robots())] }

// Arrive tests a reading against the controller's subscriptions.
func (c *Controller) Arrive(reading player.Reading) {
	if r := c.byName[reading.Device.Robot]; r != nil && !r.shared {
		r.session.Arrive(reading)
	}
}

// Changed adds or replaces the description of a device.
func (c *Controller) Changed(d *player.Device) {
	r := c.byName[d.Robot]
	if r == nil {
		return
	}
	if !r.shared && !r.isAway {
		r.session.Changed(d)
	}
	if i := slices.IndexFunc(r.devices, func(old *player.Device) bool { return old.Addr == d.Addr }); i >= 0 {
		r.devices[i] = d
		return
	}
	r.devices = append(r.devices, d)
	c.advertise(r)
}

// step applies the commands of a step message and lets the world advance.
func (c *Controller) step(from *client, commands iter.Seq2[protocol.Command, error]) error {
	switch {
	case c.endSent:
		return problem(protocol.Unavailable, "no step is left: the run is over")
	case c.stepper != nil && c.stepper != from:
		return problem(protocol.Conflict, "another connection steps this run")
	case c.stepped.Done: // a paced run ended while the controller was busy
		c.sendStepped()
		return nil
	}
	if c.config.Pace == nil && c.stepped.Step > 0 {
		c.responses.add(time.Since(c.answeredAt), c.config.Interval)
	}
	if c.stepper == nil {
		c.noteFirstStep()
	}
	c.stepper, c.stepping = from, true
	i := 0
	for m, err := range commands {
		var result any
		if err == nil {
			result, err = c.motion.Command(from.sender, m)
		}
		if l, ok := result.(protocol.Limited); ok {
			c.stepped.Limited = append(c.stepped.Limited, protocol.StepLimit{Robot: m.Robot, LimitedBy: l.LimitedBy})
		}
		if err != nil {
			p := protocol.ProblemOf(err)
			c.stepped.Errors = append(c.stepped.Errors, protocol.StepError{Index: i, Code: p.Code, Message: p.Message})
			c.refusals.add(p.Code, p.Message)
		}
		i++
	}
	return nil
}

// Stepped ends the step that reached the simulated time now, in s. It sends the step's
// notifications, and stops the robots whose velocity has ended.
func (c *Controller) Stepped(now float64, last bool) {
	c.offline.End()
	c.now = microseconds(now)
	c.countStep()
	c.notePausedGoals()
	c.motion.Advance(c.now)
	c.refusals.advance(now, last)
	c.stepped.Op = protocol.OpStepped
	c.stepped.Time = c.config.stampOf(now)
	c.stepped.Done = last
	if c.stepper != nil { // a paced world may have started earlier, but the first step is number 1
		c.stepped.Step++
	}
	c.blind.Send(c.now, func(conn uint64, m *protocol.Blind) { c.clients[api.Conn(conn)].out.Send(m) })
	c.pollWaiters()
	if c.stepping { // a paced world also advances unasked
		c.sendStepped()
		c.stepping = false
		c.stepCall.done <- nil
	}
}

// sendStepped answers the controller's step message.
func (c *Controller) sendStepped() {
	c.stepper.out.Send(new(c.stepped))
	c.stepped.Errors = nil
	c.stepped.Limited = nil
	c.answeredAt = time.Now()
	c.endSent = c.stepped.Done
}

// serveCall runs a call and ends it, unless it asks for a step.
func (c *Controller) serveCall(call call) {
	wasStepping := c.stepping
	err := call.run()
	if c.stepping && !wasStepping {
		c.stepCall = call
		return
	}
	call.done <- err
}

// Warnings reports a controller that is too slow for a real robot, that published too late, or that may not have worked.
func (c *Controller) Warnings() []string {
	all := []string{c.responses.warning("the controller", c.config.Interval), c.undeliveredWarning(), c.eventLoop.warning, c.waiters.warning}
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}

// Await serves the controller and applies its commands until it asks for a step. After
// the last step, it waits for the process to exit, unless that is an event loop. The error is
// a *Failure or that of ctx.
func (c *Controller) Await(ctx context.Context) error {
	if c.config.Pace != nil && c.now > 0 && !c.stepped.Done {
		return c.serveUntilDue(ctx)
	}
	var lastCallDue <-chan time.Time
	if c.isEventLoop() && c.stepped.Done {
		if !c.waiters.hasAny {
			return c.endEventLoop()
		}
		lastCallDue = time.After(lastCallTime)
	}
	if c.waiters.isComplete() && !c.serveNextCall() {
		return ctx.Err()
	}
	timer := time.NewTimer(c.config.Timeout)
	defer timer.Stop()
	var hintDue, settled <-chan time.Time
	exited := c.process.exited
	hasExited := false
	for !c.mayAdvance(hasExited) {
		if len(c.waiters.open) > 0 {
			settled = time.After(c.waiters.patience())
		}
		select {
		case call := <-c.endpoint.calls:
			c.serveCall(call)
			settled = nil
			needsFirstStep := c.config.Pace == nil && c.welcomed && c.stepper == nil
			if needsFirstStep && hintDue == nil && c.config.Hint != nil {
				hintDue = time.After(stepHintWait)
			}
		case <-settled:
			return nil
		case <-lastCallDue:
			if !c.waiters.sawTheEnd {
				return c.endEventLoop()
			}
		case <-hintDue:
			if !c.waiters.hasAny {
				c.config.Hint(fmt.Sprintf("the controller has sent no step for %v; %s", stepHintWait, stepHint))
			}
		case <-c.eventLoop.firstStepDue:
			if c.isEventLoop() && !c.stepped.Done {
				return nil
			}
		case <-exited:
			if err := cmp.Or(ctx.Err(), c.exited()); err != nil || c.stepped.Done {
				return err
			}
			exited = nil
			hasExited = true // its robots stop when its connections have ended
		case <-timer.C:
			return c.hung()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// mayAdvance reports whether the controller lets the world make its next step.
func (c *Controller) mayAdvance(hasExited bool) bool {
	if c.stepped.Done {
		return false
	}
	return c.stepping || c.isEventLoop() && c.eventLoop.acted || c.waiters.isComplete() || hasExited && len(c.clients) == 0
}

// serveNextCall serves a call that has come while the world was advancing, and reports whether there was one.
func (c *Controller) serveNextCall() bool {
	select {
	case call := <-c.endpoint.calls:
		c.serveCall(call)
		return true
	default:
		return false
	}
}

// Close kills the controller's process group and closes the endpoint.
func (c *Controller) Close() {
	c.process.stop()
	c.endpoint.close()
}

const (
	connectHint = "it must connect to the address in CALLBOARD_URL"
	stepHint    = "the world advances only in the library's steps loop, read, wait_until, watch or sleep; for an event loop, use --realtime"
	startHint   = "the clock starts when it subscribes, commands, publishes or steps"
)

func (c *Controller) exited() error {
	state := c.process.cmd.ProcessState
	mayLeaveEarly := c.waiters.hasAny && c.stepper == nil || c.isEventLoop() && c.eventLoop.hasBegun()
	if state.Success() && (c.stepped.Done || mayLeaveEarly) {
		return nil
	}
	message := "the controller " + ending(state)
	switch {
	case c.refusals.hasRaisedEnded():
		message += " after the last step; a program that catches the error ended must exit with status 0"
	case c.stepped.Done:
		message += " after the last step"
	case c.stepper != nil || c.now > 0 || c.waiters.hasAny:
		message += fmt.Sprintf(" at %.13g s, before the end of the run", c.stepped.Time)
	case !state.Success():
		message += " before its first step"
	case !c.welcomed:
		message += " without connecting; " + connectHint
	case c.isEventLoop():
		message += " without subscribing, commanding, publishing or stepping"
	default:
		message += " before its first step; " + stepHint
	}
	return &Failure{Message: message, Stderr: c.process.stop()}
}

func (c *Controller) hung() error {
	var message string
	switch limit := c.config.Timeout; {
	case c.stepped.Done:
		message = fmt.Sprintf("the controller did not exit within %v of the last step", limit)
	case !c.welcomed:
		message = fmt.Sprintf("the controller did not connect within %v; %s", limit, connectHint)
	case c.isEventLoop():
		message = fmt.Sprintf("the controller connected but did nothing within %v; %s", limit, startHint)
	case c.stepper == nil && c.waiters.hasAny:
		message = fmt.Sprintf("the controller hung at %.13g s: it neither waited nor exited for %v", c.stepped.Time, limit)
	case c.stepper == nil:
		message = fmt.Sprintf("the controller connected but sent no step within %v; %s", limit, stepHint)
	case c.clients[c.stepper.conn] == nil:
		message = fmt.Sprintf("the controller disconnected at %.13g s and did not exit within %v", c.stepped.Time, limit)
	default:
		message = fmt.Sprintf("the controller hung at %.13g s: it sent no step for %v", c.stepped.Time, limit)
	}
	return &Failure{Timeout: true, Message: message, Stderr: c.process.stop()}
}
