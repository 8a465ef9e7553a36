package protocol

import "strings"

// OpGoal is the operation of Goal.
const OpGoal = "goal"

// The states of a Goal.
const (
	GoalPaused    = "paused"
	GoalResumed   = "resumed"
	GoalCancelled = "cancelled"
)

// Goal reports a change of the last goal or goto that the connection sent to a robot.
type Goal struct {
	Op       string   `json:"op"`
	Robot    string   `json:"robot"`
	State    string   `json:"state"`
	PausedBy []string `json:"paused_by,omitempty"` // names of rules, with GoalPaused
	Reason   string   `json:"reason,omitempty"`    // with GoalCancelled
}

// Text describes the change for people.
func (g Goal) Text() string {
	subject := "the goal of robot " + g.Robot
	switch g.State {
	case GoalPaused:
		return subject + " is paused by rule " + strings.Join(g.PausedBy, ", ")
	case GoalCancelled:
		return subject + " was cancelled: " + g.Reason
	}
	return subject + " has " + g.State
}

// PausedBy returns the rules that a goal waits for, given its result, or nil.
func PausedBy(result any) []string { return resultAs[Paused](result).PausedBy }
