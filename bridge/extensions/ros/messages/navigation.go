package messages

import (
	"callboard/player"
	"callboard/player/iface"
)

// GoalState is the status field of actionlib_msgs/GoalStatus.
type GoalState uint8

// The states that a navigation goal can have.
const (
	GoalPending   GoalState = 0
	GoalActive    GoalState = 1
	GoalPreempted GoalState = 2
	GoalSucceeded GoalState = 3
	GoalAborted   GoalState = 4
	GoalRejected  GoalState = 5
)

// GoalStatus is an actionlib_msgs/GoalStatus.
type GoalStatus struct {
	ID    string
	Stamp Stamp
	State GoalState
	Text  string
}

func (s GoalStatus) write(e *Encoder, name string) {
	e.Begin(name)
	e.Begin("goal_id")
	e.Time("stamp", s.Stamp)
	e.String("id", s.ID)
	e.End()
	e.Uint8("status", uint8(s.State))
	e.String("text", s.Text)
	e.End()
}

// StampedPose is a geometry_msgs/PoseStamped on the ground.
type StampedPose struct {
	Time  float64 // s, Player's
	Frame string
	At    player.Transform
}

// Write writes the pose as a field.
func (p StampedPose) Write(e *Encoder, name string) {
	e.Begin(name)
	(&Reading{Time: p.Time}).header(e, p.Frame)
	pose(e, "pose", player.Pose{X: p.At.X, Y: p.At.Y, Yaw: p.At.Yaw})
	e.End()
}

// AppendPose appends a geometry_msgs/Pose.
func AppendPose(b []byte, f Format, p player.Pose) []byte {
	e := Begin(b, f)
	vector(&e, "position", p.X, p.Y, p.Z)
	rotation(&e, "orientation", p.Roll, p.Pitch, p.Yaw)
	return e.Bytes()
}

// AppendGoalStatuses appends an actionlib_msgs/GoalStatusArray.
func AppendGoalStatuses(b []byte, f Format, time float64, all []GoalStatus) []byte {
	e := Begin(b, f)
	(&Reading{Time: time}).header(&e, "")
	e.Array("status_list", len(all))
	for _, s := range all {
		s.write(&e, "")
	}
	e.EndArray()
	return e.Bytes()
}

// AppendGoalFeedback appends a move_base_msgs/MoveBaseActionFeedback.
func AppendGoalFeedback(b []byte, f Format, s GoalStatus, at StampedPose) []byte {
	e := Begin(b, f)
	(&Reading{Time: at.Time}).header(&e, "")
	s.write(&e, "status")
	e.Begin("feedback")
	at.Write(&e, "base_position")
	e.End()
	return e.Bytes()
}

// AppendGoalResult appends a move_base_msgs/MoveBaseActionResult.
func AppendGoalResult(b []byte, f Format, time float64, s GoalStatus) []byte {
	e := Begin(b, f)
	(&Reading{Time: time}).header(&e, "")
	s.write(&e, "status")
	e.Begin("result")
	e.End()
	return e.Bytes()
}

// Stalled reports whether the reading is of a base whose motors are stalled.
func (r *Reading) Stalled() bool {
	p := payloadOf[iface.Position2DData](r)
	return p != nil && p.Stall != 0
}

// Planner returns the state in a planner's reading, or nil.
func (r *Reading) Planner() *iface.PlannerData { return payloadOf[iface.PlannerData](r) }
