package protocol

// The commands that hold a robot and end the hold. They take no arguments.
const (
	CommandHold    = "hold"
	CommandTake    = "take"
	CommandRelease = "release"
)

// Hold describes why a robot refuses motions.
type Hold struct {
	By    string  `json:"by,omitempty"`    // the sender's name; "" for a rule
	Rule  string  `json:"rule,omitempty"`  // that latched
	Since float64 `json:"since"`           // s, Unix
	Taken bool    `json:"taken,omitempty"` // the connection of By may drive
	// Confirmed says that the connected Player server has read the hold's stop.
	Confirmed bool `json:"confirmed"`
	// Unstored says why the hold may not survive a restart or a takeover; "": it will.
	Unstored string `json:"unstored,omitempty"`
}

// HoldResult is the result of a hold, take or release that has something to add. Others have no result.
type HoldResult struct {
	Warnings []string `json:"warnings"`
}

// Paused is the result of a goal that waits for the end of limits.
type Paused struct {
	PausedBy []string `json:"paused_by"` // names of rules
}

// PatternResult is the result of a stop, hold or release for a pattern of names.
type PatternResult struct {
	Robots      []RobotResult `json:"robots"`                // by name
	Unreachable []string      `json:"unreachable,omitempty"` // brokers that may have further matching robots
}

// RobotResult is one robot's part of a PatternResult.
type RobotResult struct {
	Robot    string     `json:"robot"`
	OK       bool       `json:"ok"`
	Error    *ErrorInfo `json:"error,omitempty"`
	Warnings []string   `json:"warnings,omitempty"`
}
