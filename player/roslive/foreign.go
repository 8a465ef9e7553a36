package roslive

import (
	"slices"

	"callboard/player/internal/rosmsg"
)

// A robot gets the topic of another robot only on request. Otherwise a bridge would have a
// device for each pair of robot and topic.

// ShareTopics gives a robot the topics of other robots that have one of these absolute names.
// They stay until the connection ends.
func (s *Source) ShareTopics(robot string, names []string) {
	s.arranging.Lock()
	defer s.arranging.Unlock()
	s.sharedTopics[robot] = names
	if s.link != nil {
		s.link.markOutdated()
	}
}

// withForeignTopics returns a robot that also has the topics that are shared with it.
func (l *link) withForeignTopics(name string, robot *rosmsg.LiveRobot) *rosmsg.LiveRobot {
	extended := *robot
	extended.Topics = slices.Clip(robot.Topics)
	earlier := l.ports[name]
	for _, t := range l.topics {
		wasShared := earlier != nil && earlier.isForeign[t.index]
		if !wasShared && !slices.Contains(l.source.sharedTopics[name], t.name) {
			continue
		}
		if m, isForeign := l.live.ForeignTopic(robot, t.mapped); isForeign {
			extended.Topics = append(extended.Topics, m)
		}
	}
	return &extended
}

// hasSameOwners reports whether each topic that the port has described is still its robot's own,
// or still foreign. A server keeps the first description, and a token's rights depend on it.
func (p *port) hasSameOwners(robot *rosmsg.LiveRobot) bool {
	for _, m := range robot.Topics {
		wasForeign, isDescribed := p.isForeign[m.Device.Index]
		if isDescribed && wasForeign != m.Device.Annotation.Topic.Foreign {
			return false
		}
	}
	return true
}
