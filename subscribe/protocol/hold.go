package protocol

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// The commands that hold a robot and end the hold. They take no arguments.
const (
	CommandHold    = "hold"
	CommandTake    = "take"
	CommandRelease = "release"
)

// Limits of a hold's texts, in bytes.
const (
	maxReason = 256
	maxLabel  = 64
)

// Hold describes why a robot refuses motions. By, Rule and Since are those of its latest hold.
type Hold struct {
	By    string  `json:"by,omitempty"`    // the sender's name; "" for a rule
	Rule  string  `json:"rule,omitempty"`  // that latched
	Since float64 `json:"since"`           // s, Unix
	Taken bool    `json:"taken,omitempty"` // the connection of By may drive
	// Confirmed says that the connected Player server has read the hold's stop.
	Confirmed bool `json:"confirmed"`
	// Unstored says why the hold may not survive a restart or a takeover; "": it will.
	Unstored string `json:"unstored,omitempty"`
	// All lists each of the robot's holds, oldest first.
	All *[]HoldEntry `json:"all,omitempty"`
}

// HoldEntry is one hold of a robot, or a standing hold on a pattern.
type HoldEntry struct {
	By      string  `json:"by,omitempty"`      // the sender's name; "" for a rule
	Token   string  `json:"token,omitempty"`   // the name of the sender's token
	Rule    string  `json:"rule,omitempty"`    // that latched
	Reason  string  `json:"reason,omitempty"`  // of a lock-out
	Pattern string  `json:"pattern,omitempty"` // "" for a hold on one robot
	Label   string  `json:"label,omitempty"`
	Since   float64 `json:"since"` // s, Unix
}

// Owner names the rule, or the sender and its token.
func (e HoldEntry) Owner() string {
	switch {
	case e.Rule != "":
		return `rule "` + e.Rule + `"`
	case e.Token != "":
		return e.Token + " as " + e.By
	}
	return cmp.Or(e.By, "an anonymous client")
}

// Age returns the hold's age in whole seconds, at a Unix time in s.
func (e HoldEntry) Age(now float64) time.Duration {
	return time.Duration(max(0, now-e.Since)) * time.Second
}

// DescribeHolds names the owners, reasons and ages of some holds for a message, at a Unix time in s.
func DescribeHolds(all []HoldEntry, now float64) string {
	const most = 8
	var parts []string
	for _, e := range all[:min(len(all), most)] {
		details := fmt.Sprintf("for %v", e.Age(now))
		if e.Pattern != "" {
			details += fmt.Sprintf(", on %q", e.Pattern)
		}
		if e.Reason != "" {
			details += fmt.Sprintf(", locked out: %q", e.Reason)
		}
		parts = append(parts, e.Owner()+" ("+details+")")
	}
	if len(all) > most {
		parts = append(parts, fmt.Sprintf("%d more", len(all)-most))
	}
	return strings.Join(parts, " and ")
}

// checkHoldTexts checks a command's reason and label.
func (c *Command) checkHoldTexts() *Invalid {
	switch {
	case c.Reason != "" && c.Name != CommandHold:
		return &Invalid{Field: "reason", Message: "only hold takes a reason"}
	case c.Label != "" && c.Name != CommandHold && c.Name != CommandRelease:
		return &Invalid{Field: "label", Message: "only hold and release take a label"}
	case len(c.Reason) > maxReason:
		return &Invalid{Field: "reason", Message: fmt.Sprintf("%d bytes; the limit is %d", len(c.Reason), maxReason)}
	case len(c.Label) > maxLabel:
		return &Invalid{Field: "label", Message: fmt.Sprintf("%d bytes; the limit is %d", len(c.Label), maxLabel)}
	}
	return nil
}

// HoldResult is the result of a hold, take or release that has something to add. Others have no result.
type HoldResult struct {
	Warnings []string `json:"warnings"`
	// LockedOut confirms a hold's reason.
	LockedOut bool        `json:"locked_out,omitempty"`
	Released  []HoldEntry `json:"released,omitempty"` // the holds that a release has ended
}

// Paused is the result of a goal that waits for the end of limits.
type Paused struct {
	PausedBy []string `json:"paused_by"` // names of rules
}

// PatternResult is the result of a command for a pattern of names.
type PatternResult struct {
	Robots      []RobotResult `json:"robots"`                // by name
	Unreachable []string      `json:"unreachable,omitempty"` // brokers that may have further matching robots
	Warnings    []string      `json:"warnings,omitempty"`    // that concern no single robot
	LockedOut   bool          `json:"locked_out,omitempty"`  // see HoldResult
	Ended       []HoldEntry   `json:"ended,omitempty"`       // the standing holds that a release has ended
}

// RobotResult is one robot's part of a PatternResult.
type RobotResult struct {
	Robot    string      `json:"robot"`
	OK       bool        `json:"ok"`
	Error    *ErrorInfo  `json:"error,omitempty"`
	Warnings []string    `json:"warnings,omitempty"`
	Released []HoldEntry `json:"released,omitempty"` // see HoldResult

	LimitedBy []string `json:"limited_by,omitempty"` // the rules that reduced a velocity
}

// IsLockedOut reports whether the result of a hold, decoded or not, confirms its reason.
func IsLockedOut(result any) bool { return resultAs[HoldResult](result).LockedOut }
