package members

import "slices"

// Census is what a broker says of its own robots and neighbours. Brokers exchange it as JSON.
type Census struct {
	Robots          map[string]Presence `json:"robots,omitempty"` // those of the named ones that it has
	FindsRobots     bool                `json:"finds_robots,omitempty"`
	Neighbours      []string            `json:"neighbours,omitempty"`
	FindsNeighbours bool                `json:"finds_neighbours,omitempty"`
}

// Presence describes a robot in a Census.
type Presence struct {
	World    string `json:"world,omitempty"`
	Poseless bool   `json:"poseless,omitempty"` // it can have no position device
}

// Verdict is what a Census means for a member.
type Verdict uint8

// The verdicts.
const (
	Keep     Verdict = iota
	Drop             // nothing that is configured leads to it any more
	DropPose         // its name now belongs to a robot without a pose
)

// Judge applies the census of a member's witness. lost is as Network.Witness returns it.
// A broker that finds robots or neighbours by itself may find a missing one again.
func (c Census) Judge(m Member, lost string) Verdict {
	if lost != "" {
		if c.FindsNeighbours || slices.Contains(c.Neighbours, lost) {
			return Keep
		}
		return Drop
	}
	robot, found := c.Robots[m.Robot]
	switch {
	case !found && c.FindsRobots:
		return Keep
	case !found, robot.World != m.World:
		return Drop
	case robot.Poseless && m.HasPose:
		return DropPose
	}
	return Keep
}
