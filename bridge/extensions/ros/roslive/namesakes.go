package roslive

import (
	"fmt"
	"slices"

	"callboard/bridge/extensions/ros/toplayer"
)

// A topic has a device for each of its types, but a condition reads only one device for a name.

// pairNamesakes links a new topic with those that have its name and another type.
func (l *link) pairNamesakes(added *topic) {
	for _, t := range l.topics {
		if t.name == added.name {
			t.namesakes = append(t.namesakes, added)
			added.namesakes = append(added.namesakes, t)
		}
	}
}

func (l *link) isOffered(t *topic) bool { return l.byChannel[t.channel] == t }

// reviewNamesakes follows a change of the channels. A type stays superseded while its successor is withdrawn too.
func (l *link) reviewNamesakes() {
	for _, t := range l.topics {
		hasSuccessor := t.superseded || slices.ContainsFunc(t.namesakes, l.isOffered)
		t.superseded = hasSuccessor && !l.isOffered(t)
	}
}

// isReplaced reports whether a topic that has been read has since been offered only with other types.
func (t *topic) isReplaced() bool { return t.wasRead && t.superseded }

// typeConflict returns why a topic cannot be read beside its namesakes, or "".
func (l *link) typeConflict(t *topic) string {
	for _, other := range t.namesakes {
		if t.hasSent && other.hasSent && !other.isReplaced() {
			types := []string{t.messageType, other.messageType}
			if other.index < t.index {
				slices.Reverse(types)
			}
			return fmt.Sprintf("it has messages of both %s and %s, expected one type", types[0], types[1])
		}
	}
	return ""
}

// unreadableTypes returns the topics of a robot that are replaced or in conflict, by index.
// A change needs a new port, because a server neither withdraws a device nor describes it again.
func (l *link) unreadableTypes(robot *toplayer.LiveRobot) map[uint16]string {
	causes := map[uint16]string{}
	for _, m := range robot.Topics {
		t := l.topics[m.Device.Index]
		if t.isReplaced() {
			causes[t.index] = "replaced"
		} else if conflict := l.typeConflict(t); conflict != "" {
			causes[t.index] = conflict
		}
	}
	return causes
}
