package rosgraph

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// Taken reports whether the topic is one that clients publish on; the others are
// those they subscribe to.
func (t *Topic) Taken() bool {
	return slices.Contains([]Use{Velocity, Goal, Estimate, ActionGoal, ActionCancel, Teleport}, t.Use)
}

// Takes reports whether messages of a type may be published on the topic. A velocity
// or a pose may be stamped.
func (t *Topic) Takes(kind *messages.Type) bool {
	mayBeStamped := t.Use == Velocity || t.Use == Teleport
	return kind != nil && (kind == messages.Lookup(t.Type) || mayBeStamped && kind == messages.Lookup(t.Type+"Stamped"))
}

// Publish does what a message on a topic asks for, which the topic takes, and answers
// once the robot was told. The error says that it was not asked at all.
// Goals of the move_base action are answered on move_base/result instead.
func (m *Member) Publish(ctx context.Context, t *Topic, message messages.Message, done clientapi.Answer) error {
	if err := message.CheckFinite(); err != nil {
		if t.Use == ActionGoal {
			m.RejectGoal(t.Robot, message.Text("goal_id", "id"), err)
		}
		return refused("%v", err)
	}
	switch t.Use {
	case Goal:
		return m.goTo(ctx, t, message, done)
	case ActionGoal:
		return m.moveBase(ctx, t.Robot, message)
	case ActionCancel:
		return m.cancelMoveBase(ctx, t.Robot, message, done)
	case Teleport:
		return m.teleport(ctx, t.Robot, message, done)
	case Estimate:
		return m.estimate(ctx, t, message, done)
	}
	if inner, stamped := message.At("twist").(messages.Message); stamped {
		message = inner
	}
	return m.Drive(ctx, t.Robot, message, done)
}

// Abandon is what happens when the client takes a topic back that it has published
// on: a robot that it drives stops. A goal goes on, as with move_base.
func (m *Member) Abandon(ctx context.Context, t *Topic) {
	if t.Use == Velocity {
		m.Halt(ctx, t.Robot)
	}
}

// goTo sends a robot to a goal: by its planner, or else its base goes there by
// itself, straight, as Player's bases do. A planner takes goals in the map frame
// and a base in odometry. A goal that names no frame is passed on unchanged.
func (m *Member) goTo(ctx context.Context, t *Topic, message messages.Message, done clientapi.Answer) error {
	r := t.Robot
	odom := r.Frames + messages.FrameOdom
	x, y, yaw, err := place(message, message.At("pose"), []string{mapFrame, odom})
	if err != nil {
		return err
	}
	if err := m.checkAge(ctx, "the goal for robot "+r.Name); err != nil {
		return err
	}
	goal, command, foreign := player.Transform{X: x, Y: y, Yaw: yaw}, protocol.Command{Robot: r.Name, Name: "goal"}, odom
	if !r.has(player.InterfacePlanner) {
		// Commands go to the base if it is a position2d device, and otherwise to the first one.
		driven := r.Devices[slices.IndexFunc(r.Devices, func(d *Device) bool { return d.known.Interf == player.InterfacePosition2D })]
		if r.base.known.Interf == player.InterfacePosition2D {
			driven = r.base
		}
		if driven != r.base && frameOf(message) != "" {
			return refused("the base of robot %q, %s, takes no goals; leave frame_id empty for a goal in the odometry of %s", r.Name, r.base.known.Addr, driven.known.Addr)
		}
		command.Name, foreign = "goto", mapFrame
	}
	command.Args = []any{goal.X, goal.Y, goal.Yaw}
	if err := m.mayCommand(r); err != nil {
		return err
	}
	withdraw := m.noteSimpleGoal(r)
	s := &step{kind: heading, simple: true, ctx: ctx, command: command, done: func(result any, err error) {
		if err != nil {
			withdraw()
		}
		done(result, err)
	}}
	if frameOf(message) == foreign {
		m.Halt(ctx, r) // now, so that no release has to wait for the pose
		s.prepare = func(ctx context.Context) ([]any, error) {
			correction, err := m.graph.awaitCorrection(ctx, r)
			if err != nil {
				return nil, refused("cannot transform a goal for robot %q from frame %s: %v", r.Name, foreign, err)
			}
			if foreign == mapFrame {
				correction = correction.Inverse()
			}
			at := correction.Apply(goal)
			return []any{at.X, at.Y, at.Yaw}, nil
		}
	}
	if err = m.submit(s); err != nil {
		withdraw()
	}
	return err
}

// estimate tells a robot's localizer where it is, and how sure that is.
func (m *Member) estimate(ctx context.Context, t *Topic, message messages.Message, done clientapi.Answer) error {
	x, y, yaw, err := place(message, message.At("pose", "pose"), []string{mapFrame})
	if err != nil {
		return err
	}
	if err := m.checkAge(ctx, "the pose estimate for robot "+t.Robot.Name); err != nil {
		return err
	}
	args := []any{x, y, yaw}
	if all, _ := message.At("pose", "covariance").([]any); len(all) == 36 {
		variances := []any{all[0], all[7], all[35]}
		if !slices.Equal(variances, []any{0.0, 0.0, 0.0}) {
			args = append(args, variances...)
		}
	}
	return m.command(ctx, neutral, protocol.Command{Robot: t.Robot.Name, Name: "localize", Args: args}, done)
}

// teleport puts a simulated robot at a pose in the world.
func (m *Member) teleport(ctx context.Context, r *Robot, message messages.Message, done clientapi.Answer) error {
	pose, stamped := message.At("pose").(messages.Message)
	if !stamped {
		pose = message
	}
	x, y, yaw, err := place(message, pose, []string{mapFrame})
	if err != nil {
		return err
	}
	if err := m.checkAge(ctx, "the pose for robot "+r.Name); err != nil {
		return err
	}
	return m.command(ctx, neutral, protocol.Command{Robot: r.Name, Name: "set_pose", Args: []any{x, y, yaw}}, done)
}

// place returns where a pose is on the plane, if the message is in one of the frames,
// or in none that it names.
func place(message messages.Message, at any, frames []string) (x, y, yaw float64, err error) {
	frame := frameOf(message)
	if frame != "" && !slices.Contains(frames, frame) {
		return 0, 0, 0, refused("a pose in frame %.64q; expected %s", frame, strings.Join(frames, " or "))
	}
	pose, _ := at.(messages.Message)
	x, y = pose.Float("position", "x"), pose.Float("position", "y")
	q := func(name string) float64 { return pose.Float("orientation", name) }
	qx, qy, qz, qw := q("x"), q("y"), q("z"), q("w")
	length := qx*qx + qy*qy + qz*qz + qw*qw
	if !messages.Finite(x, y, length) {
		return 0, 0, 0, refused("a pose at %v, %v m; expected finite numbers", x, y)
	}
	if math.Abs(length-1) > 0.1 {
		return 0, 0, 0, refused("a pose with the orientation %v, %v, %v, %v; expected a quaternion of length 1", qx, qy, qz, qw)
	}
	return x, y, math.Atan2(2*(qw*qz+qx*qy), length-2*(qy*qy+qz*qz)), nil
}

// frameOf returns the frame that a message's header names.
func frameOf(message messages.Message) string {
	return strings.TrimPrefix(message.Text("header", "frame_id"), "/")
}

func refused(format string, args ...any) error {
	return &protocol.Problem{Code: protocol.BadMessage, Message: fmt.Sprintf(format, args...)}
}
