package rosgraph

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/drive/planners"
	"callboard/bridge/drive/sender"
	"callboard/bridge/extensions/ros/messages"
	"callboard/player"
	"callboard/subscribe/protocol"
)

const (
	maxGoals   = 32              // of one robot that have not ended
	maxGoalID  = 512             // bytes
	statusTime = 5 * time.Second // an ended goal stays in the status list this long
)

// ErrDuplicateGoal reports a goal whose id is in use. It must get no result, because the
// client would take that for the result of the running goal.
var ErrDuplicateGoal = errors.New("a goal with this id is still running; expected a new id")

// Navigation is a request to drive a robot to a pose.
type Navigation struct {
	ID    string // "": one is generated
	Stamp messages.Stamp
	Pose  messages.Message // a geometry_msgs/PoseStamped
	// Feedback and Done are optional, and must not block. Done is called once, last.
	Feedback func(Progress)
	Done     func(Outcome)
}

// Progress describes a robot on its way to a goal.
type Progress struct {
	Pose      messages.StampedPose
	Elapsed   float64 // s
	Remaining float64 // m, in a straight line
}

// Outcome is how a goal ended.
type Outcome struct {
	State    messages.GoalState
	Canceled bool // on request, rather than preempted by another command
	Text     string
}

func (o Outcome) Error() string { return o.Text }

var (
	goalReached   = Outcome{State: messages.GoalSucceeded, Text: "the robot reached the goal"}
	goalCanceled  = Outcome{State: messages.GoalPreempted, Text: "the goal was canceled", Canceled: true}
	goalReplaced  = Outcome{State: messages.GoalPreempted, Text: "a newer goal or command took over the robot"}
	goalAbandoned = Outcome{State: messages.GoalAborted, Text: "the client that sent the goal disconnected"}
)

// actionGoal is an accepted Navigation.
type actionGoal struct {
	Navigation
	member  *Member
	robot   *Robot
	end     context.CancelCauseFunc // takes an Outcome
	done    chan struct{}
	follows *simpleGoal // the robot's when this goal was accepted

	// Graph.mu guards these.
	status messages.GoalStatus
	pose   messages.StampedPose
	ended  time.Time
	stop   *goalStop // of the cancel that ended it, if that sent one
}

func (a *actionGoal) running() bool { return a.ended.IsZero() }

// Navigate starts a goal, which preempts the robot's previous one. The robot stops when
// the goal ends or the member leaves. If Navigate returns an error, Done is not called.
func (m *Member) Navigate(ctx context.Context, r *Robot, n Navigation) error {
	g := m.graph
	g.mu.Lock()
	duplicate := slices.ContainsFunc(g.goals[r.Name], func(a *actionGoal) bool { return a.running() && a.member == m && a.ID == n.ID })
	g.mu.Unlock()
	if duplicate {
		return ErrDuplicateGoal
	}
	c, err := newCourse(r, n.Pose)
	if err = cmp.Or(m.mayCommand(r), err); err != nil {
		return err
	}
	if len(n.ID) > maxGoalID {
		return refused("the id of a goal has %d bytes; expected at most %d", len(n.ID), maxGoalID)
	}
	if err := m.checkAge(ctx, "the goal for robot "+r.Name); err != nil {
		return err
	}
	// Each goal is a sender of its own, so its stop cannot end the member's other motions.
	from := sender.Sender{ID: rand.Text(), Name: sender.From(ctx).Name, Tied: true, Lease: DriveTime}
	n.ID = cmp.Or(n.ID, from.ID)
	t := newTrip(&actionGoal{Navigation: n, member: m, robot: r, done: make(chan struct{}), status: messages.GoalStatus{ID: n.ID, Stamp: n.Stamp}}, c, from)
	if err := g.startTrip(t); err != nil {
		return err
	}
	m.Halt(ctx, r) // now, so that no release has to wait for the pose
	if err := m.submit(t.step(ctx)); err != nil {
		t.sent <- err
	}
	return nil
}

func (m *Member) mayCommand(r *Robot) error {
	if grant := m.Conn.Grant(); !grant.Command || !grant.Allows(r.Name) {
		return &protocol.Problem{Code: protocol.Forbidden, Message: fmt.Sprintf("the token does not allow commands to robot %q", r.Name)}
	}
	return nil
}

// newCourse reads a geometry_msgs/PoseStamped. A pose without a frame is in the map.
func newCourse(r *Robot, pose messages.Message) (course, error) {
	odom, base, footprint := r.Frames+messages.FrameOdom, r.Frames+messages.FrameBase, r.Frames+messages.FrameFootprint
	x, y, yaw, err := place(pose, pose.At("pose"), []string{mapFrame, odom, base, footprint})
	frame := map[string]goalFrame{odom: inOdometry, base: inBase, footprint: inBase}[frameOf(pose)]
	c := course{target: player.Transform{X: x, Y: y, Yaw: yaw}, frame: frame}
	if i := slices.IndexFunc(r.Devices, func(d *Device) bool { return d.known.Interf == player.InterfacePlanner }); i >= 0 {
		c.planned, c.odometric = true, planners.TakesOdometry(r.Devices[i].known.Driver)
	}
	return c, err
}

// startTrip preempts the robot's latest goal, and runs t once that has ended.
func (g *Graph) startTrip(t *trip) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := g.goals[t.robot.Name]
	switch {
	case g.closed:
		return &protocol.Problem{Code: protocol.Unavailable, Message: "the broker is shutting down"}
	case len(all) == maxGoals && all[0].running():
		return &protocol.Problem{Code: protocol.Overloaded, Message: "too many goals are waiting for robot " + t.robot.Name}
	case len(all) == maxGoals:
		all = slices.Delete(all, 0, 1)
	}
	var previous chan struct{}
	if len(all) > 0 {
		all[len(all)-1].end(goalReplaced)
		previous = all[len(all)-1].done
	}
	ctx, end := context.WithCancelCause(sender.With(g.context, t.from))
	t.end, g.goals[t.robot.Name] = end, append(all, t.actionGoal)
	t.follows = g.simple[t.robot.Name]
	g.running.Go(func() {
		defer end(nil)
		if previous != nil {
			<-previous
		}
		g.finishGoal(t.actionGoal, t.run(ctx))
	})
	return nil
}

// finishGoal publishes the outcome of a goal.
func (g *Graph) finishGoal(a *actionGoal, o Outcome) {
	defer close(a.done)
	g.mu.Lock()
	done := a.Done
	a.status.State, a.status.Text, a.ended = o.State, o.Text, time.Now()
	a.member, a.Navigation = nil, Navigation{} // the status list must not keep the client in memory
	news := &GoalEnded{robot: a.robot.Name, time: a.pose.Time, status: a.status, all: g.goalStatuses(a.robot.Name)}
	for m := range g.members {
		if m.followed[a.robot.Name] {
			m.Conn.Send(news)
		}
	}
	g.mu.Unlock()
	if done != nil {
		done(o)
	}
}

// goalStatuses lists a robot's running and recent goals. The caller holds mu.
func (g *Graph) goalStatuses(robot string) (all []messages.GoalStatus) {
	for _, a := range g.goals[robot] {
		if a.running() || time.Since(a.ended) < statusTime {
			all = append(all, a.status)
		}
	}
	return all
}

// endGoals ends the running goals that match.
func (g *Graph) endGoals(o Outcome, matches func(*actionGoal) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, all := range g.goals {
		for _, a := range all {
			if a.running() && matches(a) {
				a.end(o)
			}
		}
	}
}

// CancelGoal cancels the member's own goal with an id, or all its goals if id is "".
// A robot other than nil limits this to that robot.
func (m *Member) CancelGoal(r *Robot, id string) {
	m.graph.endGoals(goalCanceled, func(a *actionGoal) bool {
		return a.member == m && (id == "" || a.ID == id) && (r == nil || a.robot.Name == r.Name)
	})
}
