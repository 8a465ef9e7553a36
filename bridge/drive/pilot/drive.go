package pilot

import (
	"context"
	"errors"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

const (
	driveRepeat = 100 * time.Millisecond // half the shortest known watchdog, that of stage_ros
	inputTime   = 500 * time.Millisecond // how long a velocity of a Drive's input lasts
)

// driveDevice stands for a Drive in the machine, whatever odometry the robot has.
var driveDevice = player.Addr{Interf: player.InterfacePosition2D}

var errOnlyVelocities = errors.New("a ROS robot takes only velocities; send goals to its own navigation stack")

// Drive is the base of a ROS robot. It replaces the Player connection for velocities, and may
// lose any of them. Its methods are called from several goroutines.
type Drive interface {
	// ReadOnly reports whether the robot is configured to take no commands. It never changes.
	ReadOnly() bool
	// Refusal returns why the robot cannot be driven at present, or nil.
	Refusal() error
	// Write sends a velocity once. It blocks for at most 2 s.
	Write(v iface.Pose2D) error
	// AwaitRest returns nil once odometry that is newer than the call shows the robot at
	// rest after a stop. It fails if ctx ends or a velocity is written.
	AwaitRest(ctx context.Context) error
	// Unrest returns why the latest stop is not confirmed.
	Unrest() string
	// OnInput sets the receiver of the input topic's velocities, which does not block.
	OnInput(receive func(topic string, v iface.Pose2D))
}

// write sends a command to a device, or to the Drive that stands in for it.
func (p *Pilot) write(ctx context.Context, a player.Addr, subtype uint8, body any) error {
	if command, isVelocity := body.(*iface.Position2DCmdVel); isVelocity && p.drive != nil {
		return p.drive.Write(command.Vel)
	}
	return p.server.Connection.Send(ctx, a, subtype, body)
}

// confirm returns once the server has read the stops, or a Drive's robot is at rest.
func (p *Pilot) confirm(ctx context.Context) error {
	if p.drive == nil {
		return p.server.Connection.Sync(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, motion.RestTime)
	defer cancel()
	return p.drive.AwaitRest(ctx)
}

// repeat sends the running velocity or the stop again.
func (p *Pilot) repeat(a motion.Action) {
	var v iface.Pose2D
	if a.Command != nil {
		v = iface.Pose2D{Px: a.Twist.Linear[0], Py: a.Twist.Linear[1], Pa: a.Twist.Angular[2]}
	}
	err := p.drive.Write(v)
	p.update(func(m *motion.Machine) { m.Resent(a, err) })
}

// driveRefusal returns why the robot's Drive cannot take a command, or nil. A stop is
// accepted while driving is refused, so that the machine keeps trying.
func (p *Pilot) driveRefusal(c *motion.Command, body any) error {
	if p.drive == nil {
		return nil
	}
	_, isVelocity := body.(*iface.Position2DCmdVel)
	switch {
	case c.Opaque || c.Kind != motion.Other && !isVelocity:
		return errOnlyVelocities
	case c.Kind == motion.Velocity || c.Kind == motion.Stop && p.drive.ReadOnly():
		return p.drive.Refusal()
	}
	return nil
}

// checkDriveOrder refuses a named command that the robot's Drive will never take.
func (p *Pilot) checkDriveOrder(o *order) error {
	if p.drive == nil || o.known.name == protocol.CommandRelease {
		return nil
	}
	var err error
	switch {
	case o.Kind == motion.Goal:
		err = errOnlyVelocities
	case p.drive.ReadOnly() && (o.Kind != motion.Other || o.changesHold() || o.extends()):
		err = p.drive.Refusal()
	default:
		return nil
	}
	return fail(protocol.Conflict, "%s: %s: %v", p.name, o.known.name, err)
}

// routeToDrive is route for a velocity or stop of a robot with a Drive.
func (p *Pilot) routeToDrive(c *call) (ready bool, err error) {
	c.server = p.server
	if c.index != nil && *c.index != int(driveDevice.Index) {
		return false, fail(protocol.NotFound, "%s is a ROS robot, which takes velocities only at %s", p.name, driveDevice)
	}
	c.Device = driveDevice
	if !c.server.IsUp() {
		return false, nil
	}
	return true, p.driveRefusal(&c.Command, c.body)
}

// notAtRest explains a stop that a Drive has not confirmed.
func (p *Pilot) notAtRest() error {
	return fail(protocol.Unavailable, "%s: %v: %s; the broker keeps sending it", p.name, motion.ErrNotAtRest, p.drive.Unrest())
}

// submitInput queues a velocity of the Drive's input topic.
func (p *Pilot) submitInput(topic string, v iface.Pose2D) {
	now := time.Now()
	body := &iface.Position2DCmdVel{Vel: v, State: 1}
	t := &task{body: body, subtype: iface.CmdPosition2DVel, done: func(error) {}}
	t.send = func(reduced any) error { return p.write(context.Background(), driveDevice, t.subtype, reduced) }
	c := &motion.Command{
		From:   sender.Sender{ID: "input " + topic, Name: topic, Tied: true},
		Device: driveDevice, Expires: now.Add(inputTime), Streamed: true, Yields: true, Payload: t,
	}
	var err error
	c.Kind, _, err = p.limits.apply(body, true)
	if err == nil {
		err = p.driveRefusal(c, body)
	}
	if err != nil {
		p.config.RobotLog.Warn("refused a velocity of the input topic", "robot", p.name, "topic", topic, "error", err)
		p.update(func(m *motion.Machine) { m.Release(c.From.ID, motion.Failure, driveDevice) })
		return
	}
	characterize(c, body)
	if c.Kind == motion.Velocity {
		c.Until = now.Add(inputTime)
		c.Untimed = true
	}
	blocked := false
	p.update(func(m *motion.Machine) {
		if !p.ended && p.server.IsUp() {
			blocked = c.Kind == motion.Velocity && m.RestOverdue()
			m.Submit(now, c)
		}
	})
	if blocked {
		p.config.RobotLog.Warn("dropped a velocity of the input topic, because the robot is not known to be at rest after a stop",
			"robot", p.name, "topic", topic, "cause", p.drive.Unrest())
	}
}

// inspectForDrive addresses a forwarded message to the robot's Drive, or refuses it.
func (p *Pilot) inspectForDrive(c *motion.Command, t *task) error {
	if err := p.driveRefusal(c, t.body); err != nil {
		return err
	}
	if p.drive != nil && c.Kind != motion.Other {
		c.Device = driveDevice
	}
	return nil
}
