package rosgraph

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"callboard/bridge/extensions/ros/messages"
	"callboard/player"
)

// navigationTopics are robot_pose and the actionlib topics of move_base.
var navigationTopics = []Topic{
	{Name: "robot_pose", Type: "geometry_msgs/Pose", Use: RobotPose},
	{Name: "move_base/goal", Type: "move_base_msgs/MoveBaseActionGoal", Use: ActionGoal},
	{Name: "move_base/cancel", Type: "actionlib_msgs/GoalID", Use: ActionCancel},
	{Name: "move_base/status", Type: "actionlib_msgs/GoalStatusArray", Use: ActionStatus},
	{Name: "move_base/feedback", Type: "move_base_msgs/MoveBaseActionFeedback", Use: ActionFeedback},
	{Name: "move_base/result", Type: "move_base_msgs/MoveBaseActionResult", Use: ActionResult},
}

// IsNavigation reports whether a name without a prefix is that of a navigation topic.
func IsNavigation(name string) bool {
	return slices.ContainsFunc(navigationTopics, func(t Topic) bool { return t.Name == name })
}

// addNavigation adds a robot's navigation topics. Only a base can show that it arrived.
func (s *Snapshot) addNavigation(r *Robot) {
	if r.base == nil {
		return
	}
	driven := !r.published && r.has(player.InterfacePlanner) || !r.base.published && r.base.known.Interf == player.InterfacePosition2D
	for _, t := range navigationTopics {
		if driven || t.Use == RobotPose {
			t.Name, t.Robot = r.Prefix+t.Name, r
			s.add(&t)
		}
	}
}

// ActionServers returns the names of the move_base actions that the member may see.
func (m *Member) ActionServers() []string {
	names := []string{}
	for _, t := range m.Snapshot().Seen(m.Grant) {
		if t.Use == ActionGoal {
			names = append(names, strings.TrimSuffix(t.Name, "/goal"))
		}
	}
	return names
}

// moveBase takes a move_base_msgs/MoveBaseActionGoal.
func (m *Member) moveBase(ctx context.Context, r *Robot, goal messages.Message) error {
	n := Navigation{ID: goal.Text("goal_id", "id")}
	n.Stamp, _ = goal.At("goal_id", "stamp").(messages.Stamp)
	n.Pose, _ = goal.At("goal", "target_pose").(messages.Message)
	err := m.Navigate(ctx, r, n)
	if err != nil && !errors.Is(err, ErrDuplicateGoal) {
		m.RejectGoal(r, n.ID, err)
	}
	return err
}

// RejectGoal sends the result of a refused move_base goal, to this member only.
func (m *Member) RejectGoal(r *Robot, id string, why error) {
	status := messages.GoalStatus{ID: id, State: messages.GoalRejected, Text: Explain(why)}
	m.graph.mu.Lock()
	defer m.graph.mu.Unlock()
	m.Conn.Send(&GoalEnded{robot: r.Name, status: status, all: append(m.graph.goalStatuses(r.Name), status)})
}

// RejectMalformedGoal is RejectGoal for a message that could not be decoded, if it is a
// move_base goal in JSON whose id can be read.
func (m *Member) RejectMalformedGoal(t *Topic, text []byte, why error) {
	var goal struct {
		GoalID struct{ ID string } `json:"goal_id"`
	}
	if t.Use == ActionGoal && json.Unmarshal(text, &goal) == nil {
		m.RejectGoal(t.Robot, goal.GoalID.ID, why)
	}
}

// FollowGoals has the member's Speaker sent the GoalEnded events that a topic needs, if any.
func (m *Member) FollowGoals(t *Topic) {
	if t == nil || t.Use != ActionStatus && t.Use != ActionResult {
		return
	}
	m.graph.mu.Lock()
	defer m.graph.mu.Unlock()
	if m.followed == nil {
		m.followed = map[string]bool{}
	}
	m.followed[t.Robot.Name] = true
}

// GoalEnded notifies a Speaker of the end of a goal. It is immutable.
type GoalEnded struct {
	robot  string
	time   float64
	status messages.GoalStatus
	all    []messages.GoalStatus
}

// Op names it for metrics.
func (*GoalEnded) Op() string { return "goal" }

// Stamp returns the time of the goal's last reading, or zero if it had none.
func (e *GoalEnded) Stamp() messages.Stamp { return messages.StampOf(e.time) }

// Message returns the event's message on a topic, or nil.
func (e *GoalEnded) Message(t *Topic, f messages.Format) []byte {
	switch {
	case t == nil || t.Robot == nil || t.Robot.Name != e.robot:
	case t.Use == ActionResult:
		return messages.AppendGoalResult(nil, f, e.time, e.status)
	case t.Use == ActionStatus:
		return messages.AppendGoalStatuses(nil, f, e.time, e.all)
	}
	return nil
}

// NavigationMessage returns the notification's message on robot_pose, move_base/status or
// move_base/feedback, or nil. These follow the base's readings, so a slow client skips some.
func (m *Member) NavigationMessage(t *Topic, f messages.Format) []byte {
	if m.device == nil || m.device != m.robot.base || m.robot.Name != t.Robot.Name {
		return nil
	}
	if t.Use == RobotPose {
		return m.robotPose(f)
	}
	g := m.graph
	g.mu.Lock()
	defer g.mu.Unlock()
	if t.Use == ActionStatus {
		return messages.AppendGoalStatuses(nil, f, m.notify.Time, g.goalStatuses(t.Robot.Name))
	}
	for _, a := range g.goals[t.Robot.Name] {
		if a.status.State == messages.GoalActive {
			return messages.AppendGoalFeedback(nil, f, a.status, a.pose)
		}
	}
	return nil
}

// robotPose returns the base's pose on the map, or nil while /tf does not have it.
func (m *Member) robotPose(f messages.Format) []byte {
	places := m.Places()
	if len(places) < 2 || places[0].Parent != mapFrame {
		return nil
	}
	c, p := places[0].Pose, places[1].Pose
	at := player.Transform{X: c.X, Y: c.Y, Yaw: c.Yaw}.Apply(player.Transform{X: p.X, Y: p.Y, Yaw: p.Yaw})
	p.X, p.Y, p.Yaw = at.X, at.Y, at.Yaw
	return messages.AppendPose(nil, f, p)
}
