package roslive

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"callboard/player"
	"callboard/player/internal/rosmsg"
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

// Remember takes one of the Identities of an earlier Source of the bridge.
func (s *Source) Remember(robot, identity string) error {
	var id rosmsg.Identity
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

// Forget drops the sensors and transforms that a robot has lacked since a reconnect, and numbers
// its sensors as in a bag. A robot that is away loses its whole identity. It returns the names of the
// dropped transforms and of the devices that now have another topic. restarts reports whether the
// robot's Player server is replaced.
func (s *Source) Forget(robot string) (dropped []string, restarts bool) {
	s.arranging.Lock()
	defer s.arranging.Unlock()
	id, known := s.identities[robot]
	if !known {
		return nil, false
	}
	before := s.portOf(robot)
	if before == nil {
		dropped = []string{"namespace " + id.Namespace}
		s.changeIdentities(func() { delete(s.identities, robot) })
	}
	if l := s.link; l != nil {
		dropped = append(dropped, l.live.Forget(id)...)
		l.rearrange()
	}
	after := s.portOf(robot)
	if before == nil || after == nil {
		return dropped, false
	}
	for addr, topic := range before.sensors {
		if after.sensors[addr] != topic {
			dropped = append(dropped, addr.String())
		}
	}
	slices.Sort(dropped)
	return dropped, after != before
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
	slices.Sort(names)
	s.names = slices.Compact(names)
}
