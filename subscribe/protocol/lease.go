package protocol

// The operations that concern the lease of a program's velocities.
const (
	OpRenew       = "renew"
	OpDriving     = "driving"
	OpInterrupted = "interrupted"
)

// Moving is the reason of a close frame by which a client says that it continues on another
// connection, and keeps its lease.
const Moving = "moving"

// Renew says that the program is still there.
type Renew struct {
	Op     string  `json:"op"`
	Issued float64 `json:"issued,omitempty"` // as in Command
	End    bool    `json:"end,omitempty"`    // the program is closing its client, so its lease ends
}

// Driving lists the robots that a program's leased velocities move, for its next Hello.
type Driving struct {
	Op     string   `json:"op"`
	Robots []string `json:"robots"`
}

// Interrupted reports that a velocity has ended, neither by its duration nor by a command of its program.
type Interrupted struct {
	Op     string `json:"op"`
	Robot  string `json:"robot"`
	Reason string `json:"reason"`
}

// Finished is the result of an extend whose velocity has ended by its EndsAfter.
type Finished struct {
	Finished bool `json:"finished"`
}

// IsFinished reports whether the result of an extend, decoded or not, is Finished.
func IsFinished(result any) bool { return resultAs[Finished](result).Finished }

// MovedRobots returns the robots that have taken a command, given its result.
func (c Command) MovedRobots(result any) (robots []string) {
	if !c.HasPattern() {
		return []string{c.Robot}
	}
	for _, r := range resultAs[PatternResult](result).Robots {
		if r.OK {
			robots = append(robots, r.Robot)
		}
	}
	return robots
}
