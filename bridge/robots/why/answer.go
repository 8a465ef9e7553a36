// Package why has the question and answer of POST /api/why, which explains why a robot does not move,
// or why a condition is not true.
package why

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Question is the body of POST /api/why.
type Question struct {
	Robot string `json:"robot"`
	// Condition is a condition or the name of a rule. Default: explain the robot's motion.
	Condition string `json:"condition,omitempty"`
	// Devices has patterns for Condition, as in a subscription. Default: all.
	Devices []string `json:"devices,omitempty"`
}

// Answer explains a robot's motion, a condition or a rule.
type Answer struct {
	Robot   string   `json:"robot"`
	Summary string   `json:"summary"`
	Reasons []Reason `json:"reasons"` // the main one first
	Terms   []Term   `json:"terms"`

	Value *bool `json:"value,omitempty"` // of a condition or rule; nil: it is unknown
	// Impossible says that the robot's name, its world or the ranges of its devices keep a condition from becoming true.
	Impossible bool `json:"impossible,omitempty"`

	Warnings []string `json:"warnings,omitempty"` // likely mistakes in that condition or rule

	Guesses []Guess `json:"guesses,omitempty"` // that limits and latches rest on

	Moving   *bool     `json:"moving,omitempty"` // nil: it is unknown
	Sender   string    `json:"sender,omitempty"` // of the latest command
	Asked    *Velocity `json:"asked,omitempty"`  // nil unless that is a velocity
	Sent     *Velocity `json:"sent,omitempty"`
	Measured *Velocity `json:"measured,omitempty"`
}

// Guess is an undeclared input of a limit or latch, with the lines that can declare it.
type Guess struct {
	Rule    string `json:"rule"`
	Message string `json:"message"`
	Table   string `json:"table"`  // that takes the line, such as "[robot.r0]"
	Events  string `json:"events"` // the line if it reports only changes
	Stream  string `json:"stream"` // the line if it keeps sending

	Published string `json:"published,omitempty"` // a further line, if the robot is published and not declared so
}

// Reason is one cause.
type Reason struct {
	Code    Code   `json:"code"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
	Rule    string `json:"rule,omitempty"`
}

// The texts of a Reason with the code Sideways, which the sender and the log get too.
const (
	SidewaysMessage = "it was sent only a sideways velocity, which most bases cannot follow"
	SidewaysRemedy  = "To turn, use the third value of velocity."
)

// Code identifies a kind of Reason.
type Code string

// The codes.
const (
	Absent       Code = "absent"
	PausedWorld  Code = "paused_world"
	Hold         Code = "hold"
	Latch        Code = "latch"
	NoCommand    Code = "no_command"
	Stopped      Code = "stopped"
	Expired      Code = "expired"
	Ended        Code = "ended"
	PausedGoal   Code = "paused_goal"
	Limit        Code = "limit"
	Blind        Code = "blind"
	EarlierLimit Code = "earlier_limit"
	OtherSender  Code = "other_sender"
	MotorsOff    Code = "motors_off"
	Stall        Code = "stall"
	Sideways     Code = "sideways"
	Starting     Code = "starting"
	Unknown      Code = "unknown"
	Waiting      Code = "waiting"  // a rule's condition has not been true for long enough
	Withheld     Code = "withheld" // the token may not see a rule's terms
)

// Term is a part of a condition without &&, || and !.
type Term struct {
	Text     string    `json:"text"`
	Value    *bool     `json:"value"`              // nil: it is unknown
	Operands []Operand `json:"operands,omitempty"` // of a comparison, apart from constants
	Device   string    `json:"device,omitempty"`   // if it reads only one
	Age      *float64  `json:"age,omitempty"`      // s since that device's latest reading
	Lack     string    `json:"lack,omitempty"`     // a missing input, or a window that is still filling
	Rule     string    `json:"rule,omitempty"`
	Detail   string    `json:"detail"` // Operands, Device, Age and Lack, for people
}

// Operand is one side of a comparison.
type Operand struct {
	Text  string          `json:"text"`
	Value json.RawMessage `json:"value"`
}

// ValueText returns "true", "false" or "unknown".
func ValueText(value *bool) string {
	if value == nil {
		return "unknown"
	}
	return strconv.FormatBool(*value)
}

// Velocity is a velocity in the robot's frame.
type Velocity struct {
	Forward  float64 `json:"forward"`  // m/s
	Sideways float64 `json:"sideways"` // m/s, to the left
	Turn     float64 `json:"turn"`     // rad/s
}

// String describes the parts that are not 0, such as "0.50 m/s and 0.20 rad/s".
func (v Velocity) String() string {
	var parts []string
	for _, part := range []struct {
		value float64
		unit  string
	}{{v.Forward, "m/s"}, {v.Sideways, "m/s sideways"}, {v.Turn, "rad/s"}} {
		if math.Abs(part.value) >= 0.005 {
			parts = append(parts, fmt.Sprintf("%.2f %s", part.value, part.unit))
		} else if math.Abs(part.value) >= 0.0005 {
			parts = append(parts, fmt.Sprintf("%.3f %s", part.value, part.unit))
		}
	}
	if parts == nil {
		return "0"
	}
	return strings.Join(parts, " and ")
}
