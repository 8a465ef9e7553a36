package rosbridge

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/bridge/extensions/ros/rosgraph"
	"callboard/subscribe/protocol"
)

// The ROS 2 actions.
const (
	navigateAction   = "/navigate_to_pose"
	transformsAction = "/tf2_web_republisher"
)

// Values of action_msgs/GoalStatus.
const (
	statusSucceeded = 4
	statusCanceled  = 5
	statusAborted   = 6
)

var navigateGoal = &messages.Type{Name: "nav2_msgs/NavigateToPose_Goal", Fields: []messages.Field{
	{Name: "pose", Type: "geometry_msgs/PoseStamped", Size: messages.Scalar},
	{Name: "behavior_tree", Type: "string", Size: messages.Scalar},
}}

// actionCall is a goal of a ROS 2 action.
type actionCall struct {
	id       json.RawMessage
	name     string // as the client spells it
	fragment int
}

func readActionCall(m message) (a *actionCall, err error) {
	a = &actionCall{id: m.id()}
	if a.name, err = m.needs("action"); err != nil {
		return a, err
	}
	if len(a.id) > maxID {
		return a, wrong("the id of a goal has %d bytes; expected at most %d", len(a.id), maxID)
	}
	a.fragment, err = m.number("fragment_size", protocol.MaxMessage)
	return a, err
}

func (a *actionCall) path() string { return "/" + strings.TrimPrefix(a.name, "/") }

// goalID returns the id as a string, even if the client sent a number.
func (a *actionCall) goalID() string {
	id := string(a.id)
	_ = json.Unmarshal(a.id, &id) // it leaves id unchanged unless a.id is a string
	return id
}

func (a *actionCall) message(op string, fields object) *said {
	fields["op"], fields["action"] = op, a.name
	if a.id != nil {
		fields["id"] = a.id
	}
	return &said{op: op, text: protocol.AppendJSON(nil, fields), fragment: a.fragment}
}

func (a *actionCall) feedback(values json.RawMessage) *said {
	return a.message("action_feedback", object{"values": values})
}

// result sets the field result only on success, for clients that ignore the status.
func (a *actionCall) result(status int, values any) *said {
	return a.message("action_result", object{"values": values, "status": status, "result": status == statusSucceeded})
}

// sendActionGoal starts a goal. A refused goal gets an action_result with the reason.
func (c *client) sendActionGoal(ctx context.Context, m message) error {
	a, err := readActionCall(m)
	switch {
	case err != nil:
	case c.member == nil:
		err = needsToken("send_action_goal")
	case a.path() == transformsAction:
		err = c.republishAction(ctx, a, m)
	default:
		err = c.navigate(ctx, a, m)
	}
	if err == nil || errors.Is(err, rosgraph.ErrDuplicateGoal) {
		return err
	}
	c.conn.Send(a.result(statusAborted, rosgraph.Explain(err)))
	return nil
}

// cancelActionGoal cancels the client's goal with an id, or all its goals of the action.
func (c *client) cancelActionGoal(m message) error {
	a, err := readActionCall(m)
	switch {
	case err != nil:
	case a.path() == transformsAction:
		c.cancelRepublishAction(a.goalID())
	case strings.HasSuffix(a.path(), navigateAction):
		// The name finds no robot if another robot has appeared since the goal was sent.
		c.member.CancelGoal(c.navigator(a), a.goalID())
	}
	return err
}

// navigator returns the robot whose navigate_to_pose is called, or nil.
func (c *client) navigator(a *actionCall) *rosgraph.Robot {
	if prefix, ok := strings.CutSuffix(a.path(), navigateAction); ok {
		if t := c.member.Find(prefix + "/move_base/goal"); t != nil {
			return t.Robot
		}
	}
	return nil
}

func (c *client) navigate(ctx context.Context, a *actionCall, m message) error {
	robot := c.navigator(a)
	if robot == nil {
		return wrong("action %.64q does not exist; expected /ROBOT%s or %s", a.name, navigateAction, transformsAction)
	}
	if kind, err := m.text("action_type"); err != nil || !slices.Contains([]string{"", "nav2_msgs/NavigateToPose", "nav2_msgs/action/NavigateToPose"}, kind) {
		return wrong("action_type: %s; expected nav2_msgs/action/NavigateToPose", short(m["action_type"]))
	}
	goal, err := navigateGoal.CommandFromJSON(m["args"], messages.Stamp{})
	if err != nil {
		return wrong("args: %v", err)
	}
	if goal.Text("behavior_tree") != "" {
		return wrong("args: behavior_tree is not supported; expected an empty string")
	}
	n := rosgraph.Navigation{ID: a.goalID(), Done: func(o rosgraph.Outcome) { c.conn.Send(a.navigated(o)) }}
	n.Pose, _ = goal.At("pose").(messages.Message)
	if string(m["feedback"]) == "true" && c.member.Grant.Subscribe { // feedback reveals readings
		n.Feedback = func(p rosgraph.Progress) { c.conn.Send(a.feedback(navigateFeedback(p))) }
	}
	return c.member.Navigate(ctx, robot, n)
}

// navigated returns the result of navigate_to_pose. ROS 2 has no status for preemption.
func (a *actionCall) navigated(o rosgraph.Outcome) *said {
	switch {
	case o.State == messages.GoalSucceeded:
		return a.result(statusSucceeded, object{"result": object{}, "error_code": 0, "error_msg": ""})
	case o.Canceled:
		return a.result(statusCanceled, o.Text)
	}
	return a.result(statusAborted, o.Text)
}

func navigateFeedback(p rosgraph.Progress) []byte {
	e := messages.Begin(nil, messages.JSON2)
	p.Pose.Write(&e, "current_pose")
	e.Time("navigation_time", messages.StampOf(p.Elapsed))
	e.Time("estimated_time_remaining", messages.Stamp{})
	e.Int("number_of_recoveries", 2, 0)
	e.Float32("distance_remaining", float32(p.Remaining))
	return e.Bytes()
}

// republishAction starts a goal of ROS2TFClient.
func (c *client) republishAction(ctx context.Context, a *actionCall, m message) error {
	goal, err := messages.Lookup("tf2_web_republisher/TFSubscriptionGoal").FromJSON(m["args"], messages.Stamp{})
	if err != nil {
		return wrong("args: %v", err)
	}
	w, err := newWanted(goal)
	if err != nil {
		return err
	}
	w.goal, w.action = a.goalID(), a
	return c.addRepublished(ctx, w)
}

// cancelRepublishAction ends goals of ROS2TFClient. Canceling is their normal end, and roslib
// logs an error for any status but success, each time that a program adds a frame.
func (c *client) cancelRepublishAction(id string) {
	var ended []*actionCall
	c.mu.Lock()
	c.republish.wants = slices.DeleteFunc(c.republish.wants, func(w *wanted) bool {
		matches := w.action != nil && (id == "" || w.goal == id)
		if matches {
			ended = append(ended, w.action)
		}
		return matches
	})
	c.mu.Unlock()
	for _, a := range ended {
		c.conn.Send(a.result(statusSucceeded, object{}))
	}
}

// goalEnded writes a goal's final status and result. The caller holds mu.
func (c *client) goalEnded(to clientapi.Messages, e *rosgraph.GoalEnded) {
	for _, s := range c.streams {
		f := s.encoding()
		if body := e.Message(s.topic, f); body != nil {
			c.say(to, s, f, body)
		}
	}
}

func (c *client) actionServers(messages.Message) (any, error) {
	return object{"action_servers": c.member.ActionServers()}, nil
}
