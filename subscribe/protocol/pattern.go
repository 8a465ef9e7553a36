package protocol

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
)

// IsPattern reports whether a string has characters of a pattern, which no robot's name has.
func IsPattern(robot string) bool { return strings.ContainsAny(robot, `*?[\`) }

// HasPattern reports whether the command is a velocity, stop, hold, release or reset for a pattern of names.
func (c Command) HasPattern() bool {
	switch c.Name {
	case "velocity", "stop", CommandHold, CommandRelease, CommandReset:
		return IsPattern(c.Robot)
	}
	return false
}

// Matches reports whether the command's name or pattern selects a robot.
func (c Command) Matches(robot string) bool {
	matches, err := path.Match(c.Robot, robot)
	return err == nil && matches
}

// CheckPattern returns what is wrong with a command that has a pattern.
func (c Command) CheckPattern() error {
	var why string
	switch _, err := path.Match(c.Robot, ""); {
	case err != nil:
		why = fmt.Sprintf("%.64q is not a valid pattern; expected a name, or one with *, ? or [a-z]", c.Robot)
	case len(c.Robot) > MaxID:
		why = fmt.Sprintf("the pattern has %d bytes; the limit is %d", len(c.Robot), MaxID)
	case len(c.Args) > 0 && c.Name != "velocity":
		why = fmt.Sprintf("command %s got %d arguments; expected no arguments", c.Name, len(c.Args))
	case c.Key != "":
		why = "a command for a pattern cannot have a key; send it without one"
	default:
		return nil
	}
	return &Problem{Code: BadMessage, Message: why}
}

// NoMatch is the error of a pattern that selects no robot.
func NoMatch(pattern string) error {
	return &Problem{Code: NotFound, Message: fmt.Sprintf("no robot that takes commands matches %.64q", pattern)}
}

// NewRobotResult converts the outcome of one robot's part of a command for a pattern.
func NewRobotResult(robot string, result any, err error) RobotResult {
	if err != nil {
		problem := ProblemOf(err)
		return RobotResult{Robot: robot, Error: &ErrorInfo{Code: problem.Code, Message: problem.Message}}
	}
	held := resultAs[HoldResult](result)
	outcome := RobotResult{Robot: robot, OK: true, Released: held.Released, LimitedBy: LimitedBy(result)}
	if len(held.Warnings) > 0 {
		outcome.Warnings = held.Warnings
	}
	return outcome
}

// resultAs converts a command's result, decoded or not. Other results give the zero value.
func resultAs[T any](result any) T {
	var converted, zero T
	if result == nil {
		return zero
	}
	if text, err := json.Marshal(result); err != nil || json.Unmarshal(text, &converted) != nil {
		return zero
	}
	return converted
}
