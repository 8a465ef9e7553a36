package proximity

import (
	"maps"

	"callboard/internal/sorting"
)

// Published is an immutable set of the robots that are declared as published. They are members
// of every world from the start. nil is the empty set.
type Published struct{ hasPosition map[string]bool }

// NewPublished takes the robots' names, and for each whether a position device is declared too.
func NewPublished(hasPosition map[string]bool) *Published {
	if len(hasPosition) == 0 {
		return nil
	}
	return &Published{maps.Clone(hasPosition)}
}

// Has reports whether a robot is in the set.
func (p *Published) Has(robot string) bool {
	if p == nil {
		return false
	}
	_, found := p.hasPosition[robot]
	return found
}

// Names returns the robots, sorted.
func (p *Published) Names() []string {
	if p == nil {
		return nil
	}
	return sorting.Keys(p.hasPosition)
}

// SetPublished replaces Config.Published. It returns the robots that have entered or left the set.
// The stage has forgotten their reports, and needs the latest ones again.
func (s *Stage) SetPublished(next *Published) (changed []string) {
	previous := s.config.Published
	s.config.Published = next
	for _, robot := range previous.Names() {
		if !next.Has(robot) {
			changed = append(changed, robot)
			s.guests.remove(robot)
			s.leaveTimeline(robot, s.lastTickAt)
		}
	}
	for _, robot := range next.Names() {
		if !previous.Has(robot) {
			changed = append(changed, robot)
			hasPosition := s.Compares(robot)
			g := s.guests.add(robot)
			g.isDeclared = true
			g.current.hasPosition = hasPosition
			s.leaveTimeline(robot, s.lastTickAt)
		}
		s.guests.byName[robot].declaresPosition = next.hasPosition[robot]
	}
	return changed
}
