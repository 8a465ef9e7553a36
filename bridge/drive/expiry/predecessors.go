package expiry

import (
	"path"

	"callboard/subscribe/protocol"
)

// Predecessors are earlier commands of a connection that travel independently of a later one.
// It maps a robot's name or a pattern to the number of the last such command.
type Predecessors map[string]uint64

// Add records a command for the robots earlier, if it may concern one of the robots own.
func (p *Predecessors) Add(own, earlier string, number uint64) {
	if !MayShareRobot(own, earlier) {
		return
	}
	if *p == nil {
		*p = Predecessors{}
	}
	(*p)[earlier] = max((*p)[earlier], number)
}

// Last returns the number of the last predecessor for a robot, or 0.
func (p Predecessors) Last(robot string) (last uint64) {
	for robots, number := range p {
		if number > last && selects(robots, robot) {
			last = number
		}
	}
	return last
}

// MayShareRobot reports whether two names or patterns may select the same robot. Any two patterns may.
func MayShareRobot(a, b string) bool {
	bothPatterns := protocol.IsPattern(a) && protocol.IsPattern(b)
	return bothPatterns || selects(a, b) || selects(b, a)
}

func selects(pattern, robot string) bool {
	matches, err := path.Match(pattern, robot)
	return err == nil && matches
}
