package callboard

import (
	"math"
	"regexp"
)

// Proximity is a robot's pose and nearest neighbour at a tick.
type Proximity struct {
	X       float64 `json:"x"`   // m, in the world frame
	Y       float64 `json:"y"`   // m
	Yaw     float64 `json:"yaw"` // rad
	Nearest Nearest `json:"nearest"`
	Time    float64 `json:"time"` // s; the time of the tick
	Index   int     `json:"index"`
}

// Nearest is the nearest other robot of the same world.
type Nearest struct {
	Distance float64 `json:"distance"` // m, centre to centre; +Inf if there is none
	Robot    string  `json:"robot"`    // empty if there is none
	Bearing  float64 `json:"bearing"`  // rad; NaN if there is none
}

// Proximity returns the reading if it is a Proximity.
func (n *Notification) Proximity() (r Proximity, ok bool) {
	r.Nearest = Nearest{Distance: math.Inf(1), Bearing: math.NaN()} // null leaves these
	ok = n.read(&r, "nearest", "proximity")
	return r, ok
}

// proximityNames matches every expression that looks at other robots. A false match is
// harmless: the client then remembers more robots than it needs.
var proximityNames = regexp.MustCompile(`(?i)nearest|neighbou?rs|distance_to|occupancy`)

// watchesNeighbours reports whether a subscription may get events of robots that it does
// not select. mu is held.
func (c *Client) watchesNeighbours() bool {
	for _, e := range c.entries {
		if proximityNames.MatchString(e.current.Condition) {
			return true
		}
		for _, expression := range e.current.Select {
			if proximityNames.MatchString(expression) {
				return true
			}
		}
	}
	return false
}
