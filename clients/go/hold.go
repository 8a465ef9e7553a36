package callboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"callboard/subscribe/protocol"
)

// Goal reports that a goal of this connection was paused, resumed or cancelled.
type Goal struct{ protocol.Goal }

func (*Goal) event() {}

// HoldResult is the result of Hold, Take, Release and Reset. A name gives Released, and a pattern Robots,
// Unreachable and Ended. Reset always gives Robots.
type HoldResult struct {
	Released    []protocol.HoldEntry   `json:"released,omitempty"` // the robot's holds that a release has ended
	Ended       []protocol.HoldEntry   `json:"ended,omitempty"`    // the standing holds that it has ended
	Warnings    []string               `json:"warnings,omitempty"`
	Robots      []protocol.RobotResult `json:"robots,omitempty"`
	Unreachable []string               `json:"unreachable,omitempty"` // brokers
}

// Hold stops a robot, or all that match a pattern, and keeps them stopped until Release.
// It returns an error, beside the result, unless every robot and broker has confirmed.
func (c *Client) Hold(ctx context.Context, robot string) (HoldResult, error) {
	return c.commandConfirmed(ctx, robot, protocol.CommandHold)
}

// LockOut is Hold with a reason. The hold refuses Take, and a Release must name the robot or repeat the pattern.
func (c *Client) LockOut(ctx context.Context, robot, reason string) (HoldResult, error) {
	if reason == "" {
		return HoldResult{}, &Error{Code: protocol.BadMessage, Message: "a lock-out needs a reason"}
	}
	text, err := c.Command(ctx, Command{Robot: robot, Name: protocol.CommandHold, Reason: reason})
	if err != nil {
		return HoldResult{}, err
	}
	result, err := requireConfirmed(text)
	if err == nil && !protocol.IsLockedOut(text) {
		err = &Error{Code: protocol.Unavailable, Message: "the broker did not confirm the lock-out, so any release may end the hold"}
	}
	return result, err
}

// Take holds one robot, but lets the current connection drive it. It becomes a plain
// hold when that connection ends, also by a reconnect or a move to another broker.
func (c *Client) Take(ctx context.Context, robot string) (HoldResult, error) {
	return c.commandConfirmed(ctx, robot, protocol.CommandTake)
}

// Release ends the holds of a robot, or of all that match a pattern. It starts no motion.
func (c *Client) Release(ctx context.Context, robot string) (HoldResult, error) {
	return c.commandConfirmed(ctx, robot, protocol.CommandRelease)
}

// Reset returns a simulated robot, or all that match a pattern, to the start, and begins a new trial.
// It returns an error, beside the result, unless every robot and broker has confirmed.
func (c *Client) Reset(ctx context.Context, robot string) (HoldResult, error) {
	return c.commandConfirmed(ctx, robot, protocol.CommandReset)
}

// PausedBy returns the rules that a goal waits for, given the result of its Command, or nil.
func PausedBy(result json.RawMessage) []string { return protocol.PausedBy(result) }

func (c *Client) commandConfirmed(ctx context.Context, robot, name string) (HoldResult, error) {
	text, err := c.Command(ctx, Command{Robot: robot, Name: name})
	if err != nil {
		return HoldResult{}, err
	}
	return requireConfirmed(text)
}

// requireConfirmed decodes a result, and returns an error for its first failure.
func requireConfirmed(text json.RawMessage) (result HoldResult, err error) {
	if len(text) == 0 {
		return result, nil
	}
	if err := json.Unmarshal(text, &result); err != nil {
		return result, fmt.Errorf("callboard: the broker's result is malformed: %w", err)
	}
	failed := slices.DeleteFunc(slices.Clone(result.Robots), func(r protocol.RobotResult) bool { return r.OK })
	var problems []string
	if len(failed) > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d robots did not confirm", len(failed), len(result.Robots)))
		if failed[0].Error != nil {
			problems = append(problems, failed[0].Error.Message)
		}
	}
	if len(result.Unreachable) > 0 {
		problems = append(problems, "unreachable brokers: "+strings.Join(result.Unreachable, ", "))
	}
	if problems != nil {
		return result, &Error{Code: protocol.Unavailable, Message: strings.Join(problems, "; ")}
	}
	return result, nil
}

// refusedByHold reports whether an error is a held robot's refusal of a motion.
func refusedByHold(code protocol.Code, message string) bool {
	return code == protocol.Conflict && strings.Contains(message, "the robot is held by ")
}

func checkGoal(g *protocol.Goal) error {
	if g.Robot == "" || g.State == "" || slices.Contains(g.PausedBy, "") {
		return errors.New("robot, state or an entry of paused_by is empty; expected strings")
	}
	return nil
}
