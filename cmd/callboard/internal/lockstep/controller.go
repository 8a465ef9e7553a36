// Package lockstep runs the controller of an experiment: a process that connects as an
// ordinary client and advances the simulation with step messages.
//
// The caller's goroutine handles all messages, in order and between steps, so a run
// depends only on what the controller sends. The wall clock only detects a hang.
package lockstep

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/sim"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// DefaultTimeout is the default of Config.Timeout.
const DefaultTimeout = 30 * time.Second

// Config describes a controller and its world.
type Config struct {
	Command  string           // a shell command line
	Seed     uint64           // passed as CALLBOARD_SEED
	Timeout  time.Duration    // wall time for starting, for each step and for exiting
	Output   io.Writer        // receives the process's stdout and stderr; default: nobody
	Matching subscribe.Config // zones and proximity settings of its subscriptions
	World    string           // the world's name
	Robots   []Robot
	// Settings returns a robot's base, speed limits and command timeout. Nil means the defaults.
	Settings func(robot string) config.Robot
	// Limits bounds the controller's messages and subscriptions. The zero value means the defaults.
	Limits config.Limits
	// Commanded is called when a command has set the motion of a robot. It may be nil.
	Commanded func(*sim.Model)
}

// Robot is a simulated robot that the controller can read and command.
type Robot struct {
	Name    string
	Model   *sim.Model // its base
	Devices []*player.Device
}

// Failure is the error of a controller that crashed, exited early or hung.
type Failure struct {
	Timeout bool
	Message string
	Stderr  string // the last few kilobytes
}

func (f *Failure) Error() string { return f.Message }

// Controller is a running controller. For each step, call Await, advance the world, pass
// its readings to Arrive and call Stepped. All methods belong to one goroutine.
type Controller struct {
	config   Config
	endpoint *endpoint
	process  *process
	matcher  *subscribe.Matcher
	offline  *subscribe.Offline
	robots   map[string]*robot

	clients []*client // connected and welcomed
	hellos  int
	stepper *client          // the client that sent the first step
	stepped protocol.Stepped // the last step, and the errors of the next
}

// Start opens the endpoint and starts the process. The caller must call Close.
func Start(ctx context.Context, config Config) (*Controller, error) {
	config.Timeout = cmp.Or(config.Timeout, DefaultTimeout)
	matcher, err := subscribe.New(config.Matching)
	if err != nil {
		return nil, err
	}
	c := &Controller{config: config, matcher: matcher, offline: matcher.NewOffline(), robots: map[string]*robot{}}
	for _, r := range config.Robots {
		s := c.offline.NewSession(subscribe.SessionConfig{Robot: r.Name, World: config.World, Initial: true, Emit: c.notify, Failed: c.failed})
		s.Up(r.Devices)
		r.Devices = slices.Clone(r.Devices)
		c.robots[r.Name] = &robot{Robot: r, session: s}
	}
	if c.endpoint, err = listen(ctx, config.Timeout); err != nil {
		return nil, fmt.Errorf("listening for the controller: %w", err)
	}
	c.process, err = startProcess(config.Command, config.Output, "CALLBOARD_URL="+c.endpoint.url, "CALLBOARD_SEED="+strconv.FormatUint(config.Seed, 10))
	if err != nil {
		c.endpoint.close()
		return nil, fmt.Errorf("starting the controller: %w", err)
	}
	return c, nil
}

// Arrive tests a reading against the controller's subscriptions.
func (c *Controller) Arrive(reading player.Reading) {
	if r := c.robots[reading.Device.Robot]; r != nil {
		r.session.Arrive(reading)
	}
}

// Changed replaces the description of a device.
func (c *Controller) Changed(d *player.Device) {
	r := c.robots[d.Robot]
	if r == nil {
		return
	}
	r.session.Changed(d)
	if i := slices.IndexFunc(r.Devices, func(old *player.Device) bool { return old.Addr == d.Addr }); i >= 0 {
		r.Devices[i] = d
	}
}

// Stepped ends the step that reached the simulated time now, in s. The next Await sends
// its notifications.
func (c *Controller) Stepped(now float64, last bool) {
	c.offline.Settle()
	c.stepped.Op, c.stepped.Time, c.stepped.Done = protocol.OpStepped, now, last
	c.stepped.Step++
	c.stepper.sendJSON(protocol.AppendJSON(nil, &c.stepped))
	c.stepped.Errors = nil
	for _, r := range c.robots {
		r.expire(now)
	}
}

// Await serves the controller and applies its commands until it asks for a step. After
// the last step, it waits for the process to exit. The error is a *Failure or that of ctx.
func (c *Controller) Await(ctx context.Context) error {
	timer := time.NewTimer(c.config.Timeout)
	defer timer.Stop()
	for {
		for _, client := range c.clients {
			client.flush()
		}
		select {
		case m := <-c.endpoint.inbox:
			if c.receive(m) {
				return nil
			}
		case <-c.process.exited:
			return cmp.Or(ctx.Err(), c.exited())
		case <-timer.C:
			return c.hung()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Close kills the controller's process group and closes the endpoint.
func (c *Controller) Close() {
	c.process.stop()
	c.endpoint.close()
}

const (
	connectHint = "it must connect to the address in CALLBOARD_URL"
	stepHint    = "the world advances only when the controller uses its library's lockstep loop (see docs/experiments.md)"
)

func (c *Controller) exited() error {
	state := c.process.cmd.ProcessState
	if state.Success() && c.stepped.Done {
		return nil
	}
	message := fmt.Sprintf("the controller exited with status %d", state.ExitCode())
	if !state.Exited() {
		message = fmt.Sprintf("the controller was terminated (%v)", state)
	}
	switch {
	case c.stepped.Done:
		message += " after the last step"
	case c.stepper != nil:
		message += fmt.Sprintf(" at %.6g s, before the end of the run", c.stepped.Time)
	case !state.Success():
		message += " before its first step"
	case c.hellos == 0:
		message += " without connecting; " + connectHint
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
	case c.hellos == 0:
		message = fmt.Sprintf("the controller did not connect within %v; %s", limit, connectHint)
	case c.stepper == nil:
		message = fmt.Sprintf("the controller connected but sent no step within %v; %s", limit, stepHint)
	case !slices.Contains(c.clients, c.stepper):
		message = fmt.Sprintf("the controller disconnected at %.6g s and did not exit within %v", c.stepped.Time, limit)
	default:
		message = fmt.Sprintf("the controller hung at %.6g s: it sent no step for %v", c.stepped.Time, limit)
	}
	return &Failure{Timeout: true, Message: message, Stderr: c.process.stop()}
}
