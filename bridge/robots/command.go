package robots

import (
	"context"
	"fmt"
	"time"

	"callboard/bridge/drive/leases"
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/pilot"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/client"
	"callboard/subscribe/protocol"
)

// Drive is the base of a ROS robot. It replaces the Player connection for velocities, and may
// lose any of them. Its methods are called from several goroutines.
type Drive = pilot.Drive

// Driver describes the motion that a robot was last commanded to make.
type Driver = pilot.Driver

// ErrInDoubt is returned by Config.Fence if another broker may have taken over.
var ErrInDoubt = motion.ErrInDoubt

// CommandNames lists the commands with their arguments, for help and errors.
func CommandNames() []string { return append(pilot.CommandNames(), forgetUsage) }

// ParseCommand checks a command's name and arguments, but not a robot's limits. It returns
// the command's canonical name and its arguments.
func ParseCommand(c protocol.Command) (name string, args []float64, err error) {
	return pilot.ParseCommand(c)
}

// Movable reports whether the motion owner controls the devices of an interface.
func Movable(i player.Interface) bool { return layout.Movable(i) }

// MovesBase reports whether a Player command sets a robot in motion, rather than stopping it.
// relevant is false if it does neither. A nil body is a stop.
func MovesBase(device player.Addr, body any) (moves, relevant bool) {
	return pilot.MovesBase(device, body)
}

// Command carries one command to its robot, after its sender's earlier ones,
// and waits for the answer.
func (r *Robots) Command(ctx context.Context, c protocol.Command) (any, error) {
	one := r.find(c.Robot)
	if one == nil {
		return nil, noRobot(c.Robot)
	}
	if one.session.client == nil {
		return nil, takesNoCommands(c.Robot)
	}
	if controlsReplay(c) {
		return one.controlPlayback(ctx, c)
	}
	if r.config.Recorded {
		return nil, fail(protocol.Conflict, "%s is a recording, which takes no commands", c.Robot)
	}
	if count := stepCount(c); count > 1 && r.rulebook.Load().restricts() {
		return one.stepSingly(ctx, c, count)
	}
	if one.reckoning.placeWithoutDriver(c) {
		return nil, nil
	}
	return one.do(ctx, c)
}

// RenewLease takes a renewal, and returns the program's velocities at this broker's robots.
func (r *Robots) RenewLease(renewal leases.Renewal) []leases.Velocity {
	return r.leases.Renew(time.Now(), renewal)
}

// Forward queues an encoded command or request for a robot, without blocking. h.Addr
// is the address at the robot's Player server, and body is copied. The context only
// supplies the sender. Unless Forward returns an error, answer is called once for a
// request, as by client.Pass, and for a command only if it fails. answer may be nil
// for a command and must not block. Errors include those of client.Pass.
func (r *Robots) Forward(ctx context.Context, robot string, h player.Header, body []byte, answer func(player.Header, []byte, error)) error {
	one := r.find(robot)
	if one == nil || one.session.client == nil {
		return client.ErrAway
	}
	return one.pilot.Forward(ctx, h, body, answer)
}

// Release stops a robot's motions that are tied to the context's sender, without
// blocking. With devices, it stops only those.
func (r *Robots) Release(ctx context.Context, robot string, devices ...player.Addr) {
	if one := r.find(robot); one != nil {
		one.pilot.Release(ctx, devices...)
	}
}

// BeginHandover stops all bounded motions, and all motions of the robots with limit rules. It waits
// up to a second for their servers. New motions are refused until resume is called. After the
// handover the fence refuses stops, and the successor may be late or may not know of the motions.
func (r *Robots) BeginHandover() (resume func()) {
	var pilots []*pilot.Pilot
	for _, s := range r.now().players {
		for _, one := range s.robots {
			pilots = append(pilots, one.pilot)
		}
	}
	return pilot.BeginHandover(pilots)
}

func fail(code protocol.Code, format string, args ...any) error {
	return &protocol.Problem{Code: code, Message: fmt.Sprintf(format, args...)}
}

func noRobot(name string) error { return fail(protocol.NotFound, "no robot is named %q here", name) }
