package roslive

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"callboard/bridge/extensions/ros/toplayer"
	"callboard/internal/sorting"
	"callboard/player"
)

// Identities returns the namespace, sensors, indexes, mounts and pose frame of each robot, encoded
// for Remember. simulated reports whether the bridge has relayed a simulated clock.
func (s *Source) Identities() (byRobot map[string]string, simulated bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	byRobot = map[string]string{}
	for name, id := range s.identities {
		encoded, _ := json.Marshal(id) // its numbers are finite
		byRobot[name] = string(encoded)
	}
	return byRobot, s.simulated
}

// LastingIdentity returns one of the Identities, or "". A simulated robot has none, because its
// simulation may start again with another world.
func (s *Source) LastingIdentity(robot string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	id, found := s.identities[robot]
	if !found || s.simulated {
		return ""
	}
	encoded, _ := json.Marshal(id) // its numbers are finite
	return string(encoded)
}

// Remember takes one of the Identities of an earlier Source of the bridge.
func (s *Source) Remember(robot, identity string) error {
	var id toplayer.Identity
	if err := json.Unmarshal([]byte(identity), &id); err != nil {
		return fmt.Errorf("reading the identity of %s: %w", robot, err)
	}
	if s.config.Robot == "" { // the earlier Source may have renamed it
		robot = id.Name
	}
	s.arranging.Lock()
	defer s.arranging.Unlock()
	s.changeIdentities(func() { s.identities[robot] = id })
	if l := s.link; l != nil {
		l.live.Expect(id)
		l.rearrange()
	}
	return nil
}

// Forget drops a robot's sensors that are missing or withdrawn, and the transforms that it has lacked
// since a reconnect. A robot that is away or has no sensor left loses its whole identity. It drops only
// what is chosen by name, and returns those names and the consequences. restarts reports whether
// the robot's Player server is replaced. If nothing is chosen, nothing changes.
func (s *Source) Forget(robot string, isChosen func(name string) bool) (dropped, warnings []string, restarts bool) {
	s.arranging.Lock()
	defer s.arranging.Unlock()
	id, known := s.identities[robot]
	if !known {
		return nil, nil, false
	}
	before := s.portOf(robot)
	l := s.link
	var sensors []toplayer.KnownSensor
	if l != nil {
		sensors, dropped = l.live.Forget(id, l.isGone, isChosen)
	}
	for _, sensor := range sensors {
		dropped = append(dropped, sensor.Addr().String())
	}
	hasLostAll := len(sensors) > 0 && len(sensors) == len(id.Sensors)
	namespace := "namespace " + id.Namespace
	if (before == nil || hasLostAll) && isChosen(namespace) {
		dropped = append(dropped, namespace)
		warnings = warnOfRenumbering(robot, id.Sensors)
		s.changeIdentities(func() { delete(s.identities, robot) })
	} else {
		warnings = warnOfDropped(robot, sensors, id.Sensors)
	}
	if l != nil && len(dropped) > 0 {
		l.rearrange()
	}
	return dropped, warnings, before != nil && s.portOf(robot) != before
}

// isGone reports whether the bridge has withdrawn a topic, or its graph has lost the last publisher.
// A subscriber can keep a topic listed.
func (l *link) isGone(known toplayer.KnownTopic) bool {
	t := l.byKey[topicKey{known.Name, known.Type}]
	if t == nil || !l.isOffered(t) {
		return true
	}
	publishers, _, _ := l.conn.Nodes(t.name)
	return t.hadPublisher && len(publishers) == 0
}

// warnOfDropped names the topic of each dropped sensor, and the sensors of its interface that remain.
func warnOfDropped(robot string, dropped, all []toplayer.KnownSensor) (warnings []string) {
	for _, sensor := range dropped {
		addr := sensor.Addr()
		remaining := slices.DeleteFunc(slices.Clone(all), func(other toplayer.KnownSensor) bool {
			isDropped := slices.ContainsFunc(dropped, func(d toplayer.KnownSensor) bool { return d.Addr() == other.Addr() })
			return isDropped || other.Addr().Interf != addr.Interf
		})
		consequence := fmt.Sprintf("%s has no other %s topic", robot, addr.Interf)
		if len(remaining) > 0 {
			consequence = fmt.Sprintf("rules on %s now read only %s", addr.Interf, listSensors(remaining, all))
		}
		warnings = append(warnings, fmt.Sprintf("%s was %s; %s", addr, sensor.Label(all), consequence))
	}
	return warnings
}

func warnOfRenumbering(robot string, sensors []toplayer.KnownSensor) []string {
	if len(sensors) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s had %s; its sensors may have other indexes when it returns", robot, listSensors(sensors, sensors))}
}

func listSensors(sensors, all []toplayer.KnownSensor) string {
	var names []string
	for _, sensor := range sensors {
		names = append(names, fmt.Sprintf("%s (%s)", sensor.Addr(), sensor.Label(all)))
	}
	return strings.Join(names, ", ")
}

// Sensors returns the sensors that a robot has or misses. Of its positions, it returns only the base.
func (s *Source) Sensors(robot string) (all []player.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, known := range s.identities[robot].Sensors {
		if addr := known.Addr(); known.IsBase || addr.Interf != player.InterfacePosition2D {
			all = append(all, addr)
		}
	}
	return all
}

// changeIdentities requires the arranging lock.
func (s *Source) changeIdentities(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.listRobots()
	s.notify()
}

// listRobots names the robots that are served or remembered. It requires mu.
func (s *Source) listRobots() {
	names := slices.AppendSeq(slices.Collect(maps.Keys(s.ports)), maps.Keys(s.identities))
	sorting.Sort(names)
	s.names = slices.Compact(names)
}
