package roslive

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"callboard/player/iface"
)

// leastStops is how often a stop is published before it can count as confirmed. A robot that
// is at rest may be about to obey a velocity, and any one stop may be lost.
const leastStops = 3

var (
	errReadOnly     = errors.New("the robot is read-only; set output in its [[ros]] table to drive it")
	errDisconnected = errors.New("its bridge is not connected")
	errStalled      = errors.New("the link to its bridge is stalled")
	errMoved        = errors.New("a velocity has followed the stop")
)

// DriveConfig describes how one robot is driven. Relative topics are in the robot's namespace.
type DriveConfig struct {
	Output     string       // the topic that the base obeys; "": the robot is read-only
	Input      string       // the topic whose velocities go to OnInput; "": none
	OutputType string       // "Twist" or "TwistStamped"; default: the listed type of Output, or else of Input
	Base       string       // the device whose odometry confirms stops, such as "position2d:1"; default: the first
	Logger     *slog.Logger // default: discard
}

// Drive publishes one robot's velocities, reads its input topic and reports when it is at
// rest. It never decides what to send: the broker's motion owner does, repeats included.
//
// Calls of Review, Uses, Message and Disconnected must not overlap. The other methods
// are safe for concurrent use.
type Drive struct {
	config DriveConfig
	began  time.Time // delays are measured from it, so that setting the wall clock changes none

	mu       sync.Mutex
	conn     *Conn // nil: disconnected
	topics   driveTopics
	output   output
	warnings []string
	receive  func(topic string, v iface.Pose2D)
	stops    int // published since the last velocity, on this channel
	waiter   *restWaiter
	unrest   string // why the odometry since the latest AwaitRest shows no rest
	input    inputRecord
	feedback
}

// restWaiter is a call of AwaitRest.
type restWaiter struct {
	restWindow
	done chan error // holds one
}

// NewDrive returns a Drive that is not connected yet.
func NewDrive(config DriveConfig) *Drive {
	if config.Logger == nil {
		config.Logger = slog.New(slog.DiscardHandler)
	}
	return &Drive{config: config, began: time.Now()}
}

// ReadOnly reports whether the robot has no output.
func (d *Drive) ReadOnly() bool { return d.config.Output == "" }

// OnInput sets the receiver of the input's velocities, which must not block.
func (d *Drive) OnInput(receive func(topic string, v iface.Pose2D)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.receive = receive
}

// Disconnected reports the end of the connection.
func (d *Drive) Disconnected() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conn = nil
	d.output = output{}
	d.feedback = feedback{}
	d.input.fault = ""
	d.warnings = nil
	d.stops = 0
	d.endWait(errDisconnected)
}

// Refusal returns why the robot cannot be driven at present, or nil.
func (d *Drive) Refusal() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.refusal()
}

func (d *Drive) refusal() error {
	switch {
	case d.ReadOnly():
		return errReadOnly
	case d.conn == nil:
		return errDisconnected
	case d.output.refusal != nil:
		return d.output.refusal
	case d.conn.Late():
		return errStalled
	}
	return nil
}

// Write publishes a velocity once. A stop is published despite a Refusal, if the output has
// been advertised.
func (d *Drive) Write(v iface.Pose2D) error {
	isStop := v == iface.Pose2D{}
	d.mu.Lock()
	if err := d.refusal(); err != nil && (!isStop || d.output.channel == 0) {
		d.mu.Unlock()
		return err
	}
	if isStop {
		d.stops++
	} else {
		d.stops = 0
		d.endWait(errMoved)
	}
	conn := d.conn
	channel := d.output.channel
	data := appendTwist(make([]byte, 0, 72), conn.Encoding(), d.output.twistType, d.robotTime(time.Now()), v)
	d.mu.Unlock()
	return conn.Publish(channel, data)
}

// AwaitRest returns nil once the bridge has read the stop, and odometry that is newer than the
// call shows the robot at rest. It fails if ctx or the connection ends, or a velocity is written.
func (d *Drive) AwaitRest(ctx context.Context) error {
	waiter := &restWaiter{restWindow: restWindow{since: time.Now()}, done: make(chan error, 1)}
	d.mu.Lock()
	d.endWait(errors.New("another call awaits the rest"))
	d.waiter = waiter
	if d.stops == 0 {
		d.endWait(errMoved)
	}
	d.mu.Unlock()
	select {
	case err := <-waiter.done:
		return err
	case <-ctx.Done():
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.waiter == waiter {
		d.waiter = nil
	}
	return ctx.Err()
}

func (d *Drive) endWait(outcome error) {
	if d.waiter != nil {
		d.waiter.done <- outcome
		d.waiter = nil
	}
}

// judgeRest passes current odometry to the call of AwaitRest, if there is one.
func (d *Drive) judgeRest(s motionSample) {
	if d.waiter == nil {
		return
	}
	d.unrest = d.waiter.add(s)
	if d.unrest != "" {
		return
	}
	answeredPing := d.conn.opened.Add(time.Duration(d.conn.answered.Load()))
	if d.stops < leastStops || answeredPing.Before(d.waiter.since) {
		d.unrest = "its bridge has not read the stop yet"
		return
	}
	d.endWait(nil)
}

// Unrest returns why the latest stop is not confirmed.
func (d *Drive) Unrest() string {
	const silence = time.Second
	d.mu.Lock()
	defer d.mu.Unlock()
	switch err := d.refusal(); {
	case err != nil:
		return err.Error()
	case d.topics.odometry == "":
		return d.lackOfOdometry()
	case time.Since(d.odometryAt) > silence:
		return "no odometry arrives on " + d.topics.odometry
	case d.odometryFault != "" && time.Since(d.advancedAt) > silence:
		return d.odometryFault
	case d.unrest == "":
		return "too little odometry has arrived since the stop"
	}
	return d.unrest
}
