package lockstep

import (
	"callboard/bridge/robots"
	"callboard/sim"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// robot is a Robot with its matching and motion state.
type robot struct {
	Robot
	session *subscribe.Session
	until   float64 // s, simulated: the end of its velocity; 0: none
}

// expire stops the robot if the duration of its velocity is over.
func (r *robot) expire(now float64) {
	const rounding = 1e-9 // s
	if r.until > 0 && now+rounding >= r.until {
		r.until = 0
		r.Model.Position().SetVelocity(0, 0, 0)
	}
}

// command applies a command at once. TTL and Issued are wall times, so it ignores them.
func (c *Controller) command(m protocol.Command) (any, error) {
	name, args, err := robots.ParseCommand(m)
	if err != nil {
		return nil, err
	}
	r := c.robots[m.Robot]
	switch {
	case r == nil:
		return nil, problem(protocol.NotFound, "no robot %q in this world", m.Robot)
	case m.Index != nil && *m.Index != 0:
		return nil, problem(protocol.NotFound, "%s has no device with index %d for %s; expected index 0", r.Name, *m.Index, name)
	}
	var a [4]float64 // omitted arguments are 0
	copy(a[:], args)
	base, pose := r.Model.Position(), sim.Pose{X: a[0], Y: a[1], A: a[2]}
	switch name {
	case "velocity", "stop":
		base.SetVelocity(a[0], a[1], a[2])
		c.moving(r, a[3])
	case "goto":
		base.Goto(a[0], a[1], a[2])
		c.moving(r, 0)
	case "set_odometry", "reset_odometry":
		base.SetReported(pose)
	case "motor_power": // no effect, as in Stage
	case "set_pose":
		pose.Z = r.Model.Pose().Z
		if !r.Model.SetPose(pose) {
			return nil, problem(protocol.Unavailable, "%s: the simulation refused the pose %v", r.Name, args)
		}
	case "get_pose":
		at := r.Model.Pose()
		return map[string]float64{"x": at.X, "y": at.Y, "yaw": at.A}, nil
	default:
		return nil, problem(protocol.NotFound, "callboard run does not support %s; expected velocity, stop, goto, motor_power, set_odometry, reset_odometry, set_pose or get_pose", name)
	}
	return nil, nil
}

// moving notes a new motion that lasts duration s, or until the next one if that is 0.
func (c *Controller) moving(r *robot, duration float64) {
	r.until = 0
	if duration > 0 {
		r.until = c.stepped.Time + duration
	}
	if c.config.Commanded != nil {
		c.config.Commanded(r.Model)
	}
}
