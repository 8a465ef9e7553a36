package robots

import (
	"slices"
	"strings"

	"callboard/bridge/internal/members"
	"callboard/bridge/internal/poses"
	"callboard/player/input"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// forgetUsage describes the one command that brokers carry out, rather than a robot's pilot.
const forgetUsage = protocol.CommandForget + " (no arguments; stop waiting for an absent robot, or for its missing sensors)"

// Memory is what a broker remembers of its own robots. It is safe for concurrent use.
type Memory struct{ robots *Robots }

// Memory returns what the broker remembers of these robots.
func (r *Robots) Memory() Memory { return Memory{r} }

// identity returns the robot's identity in the store. It reports false for a robot that the
// configuration does not list as that of a Player server.
func (r *robot) identity() (members.Local, bool) {
	server := r.session.server
	id := members.Local{Robot: r.name, World: server.configuredWorld(), Address: server.Address, Devices: strings.Join(r.patterns, " ")}
	return id, r.session.client != nil && server.Turn == 0 && server.ROS == nil
}

// views returns a session for each view of the robot. It requires the testing lock.
func (r *robot) views() []*subscribe.Session {
	if rules := r.core.OwnView(); rules != nil {
		return []*subscribe.Session{rules, r.matching}
	}
	return []*subscribe.Session{r.matching}
}

// Keys returns the keys to store. It waits for readings that are being tested.
func (m Memory) Keys() (all []string) {
	for _, s := range m.robots.now().players {
		s.testing.Lock()
		for _, one := range s.robots {
			all = one.appendKeys(all)
		}
		s.testing.Unlock()
	}
	for _, bridge := range m.rosBridges() {
		all = append(all, bridge.Keys(m.robots.rulebook.Load().dependsOn)...)
	}
	return all
}

// NoteChange reports that Keys may have changed.
func (m Memory) NoteChange() { m.robots.supplyChanges.Add(1) }

func (r *robot) appendKeys(all []string) []string {
	id, isStored := r.identity()
	if !isStored {
		return all
	}
	if r.forgotten {
		all = append(all, members.Record{Forgotten: id}.Key())
	}
	for _, sensor := range r.views()[0].Sensors() {
		all = append(all, members.Record{Sensor: members.Sensor{Of: id, Source: sensor}}.Key())
	}
	return all
}

// Restore applies the Keys of an earlier incarnation to the robots that are still configured as then.
func (m Memory) Restore(keys []string) {
	sensors := map[members.Local][]view.Source{}
	forgotten := map[members.Local]bool{}
	for _, key := range keys {
		r, _ := members.Parse(key) // any other key matches no robot
		sensors[r.Sensor.Of] = append(sensors[r.Sensor.Of], r.Sensor.Source)
		forgotten[r.Forgotten] = true
	}
	for _, stored := range members.ROSRobots(keys) {
		m.restoreROS(stored)
	}
	for _, s := range m.robots.now().players {
		s.testing.Lock()
		for _, one := range s.robots {
			if id, isStored := one.identity(); isStored {
				one.restore(sensors[id], forgotten[id])
			}
			if s.server.ROSSource != nil && one.isUp() { // a standby's session began before its takeover
				one.expectROSSensors()
			}
		}
		s.testing.Unlock()
	}
}

func (r *robot) restore(sensors []view.Source, forgotten bool) {
	if forgotten && !r.isUp() {
		r.dismiss()
	}
	if len(sensors) == 0 {
		return
	}
	for _, v := range r.views() {
		v.ExpectSensors(sensors)
	}
}

// dismiss takes a robot that is away out of its world. It requires the testing lock.
func (r *robot) dismiss() {
	r.forgotten = true
	poses.MembersOf(r.session.owner.Poses()).Dismiss(r.session.server.World, r.name)
}

// recall undoes dismiss.
func (r *robot) recall() {
	if r.forgotten {
		r.forgotten = false
		poses.MembersOf(r.session.owner.Poses()).Recall(r.name)
	}
}

// Presence returns a robot's world, and whether it can have no pose. found is false if no world misses it.
func (m Memory) Presence(robot string) (world string, poseless, found bool) {
	one := m.robots.find(robot)
	if one == nil {
		return "", false, false
	}
	one.session.testing.Lock()
	defer one.session.testing.Unlock()
	isPosition := func(d view.Source) bool { return d.Kind == view.KindPosition.String() }
	isListed := one.isUp() && one.matching.Inputs().Server != input.AnyServer // a publisher may add a position
	poseless = !mayHavePosition(one.patterns) || isListed && !slices.ContainsFunc(one.matching.Sight().Devices, isPosition)
	return one.session.server.World, poseless, !one.forgotten
}

// isAway reports whether the robot's world misses another robot that is not connected.
func (s *session) isAway(robot string) bool {
	return poses.MembersOf(s.owner.Poses()).IsAway(s.server.World, robot)
}
