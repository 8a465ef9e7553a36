package robots

import (
	"slices"

	"callboard/bridge/robots/memory"
	"callboard/bridge/robots/poses"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// forgetUsage describes the one command that brokers carry out, rather than a robot's pilot.
const forgetUsage = protocol.CommandForget + " (no arguments; stop waiting for an absent robot or sensor, or accept a fault)"

// Memory is what a broker remembers of its own robots. It is safe for concurrent use.
type Memory struct{ robots *Robots }

// Memory returns what the broker remembers of these robots.
func (r *Robots) Memory() Memory { return Memory{r} }

// views returns a session for each view of the robot. It requires the testing lock.
func (r *robot) views() []*subscribe.Session {
	if rules := r.core.OwnView(); rules != nil {
		return []*subscribe.Session{rules, r.matching}
	}
	return []*subscribe.Session{r.matching}
}

// NoteChange reports that the records may have changed.
func (m Memory) NoteChange() { m.robots.supplyChanges.Add(1) }

// KeepIn restores the robots' records from a store, and from then on writes their changes to it.
// Call it before Run, or on a standby before GoOn.
func (m Memory) KeepIn(store RecordStore) {
	m.robots.changing.Lock()
	defer m.robots.changing.Unlock()
	entries := m.robots.records.read(store)
	isOnBridge := map[*memory.Entry]bool{}
	for _, entry := range entries {
		isOnBridge[entry] = m.restoreROS(entry.Record())
	}
	left := bequeath(entries, m.robots.now().players)
	keeper := m.robots.records
	keeper.mu.Lock()
	defer keeper.mu.Unlock()
	keeper.store = store
	keeper.leave(left, func(entry *memory.Entry) bool { return isOnBridge[entry] })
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
