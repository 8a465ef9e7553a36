package roslive

import (
	"slices"

	"callboard/bridge/extensions/ros/toplayer"
	"callboard/player"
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

// withForeignTopics returns a robot that also has the topics that are shared with it, and those that
// it had before their own robot appeared.
func (l *link) withForeignTopics(name string, robot *toplayer.LiveRobot) *toplayer.LiveRobot {
	extended := *robot
	extended.Topics = slices.Clip(robot.Topics)
	earlier := l.ports[name]
	for _, t := range l.topics {
		isDescribed := earlier != nil && earlier.topics[t.index] != nil
		if !isDescribed && !slices.Contains(l.source.sharedTopics[name], t.name) {
			continue
		}
		if m, isForeign := l.live.ForeignTopic(robot, t.mapped); isForeign {
			extended.Topics = append(extended.Topics, m)
		}
	}
	return &extended
}

// needsDescription reports whether a topic's device is new to the port, or has changed its owner.
// A token's rights depend on that.
func (p *port) needsDescription(d *player.Device) bool {
	earlier := p.topics[d.Index]
	return earlier == nil || earlier.Annotation.Topic.Foreign != d.Annotation.Topic.Foreign
}
