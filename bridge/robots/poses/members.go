package poses

import (
	"callboard/bridge/robots/members"
	"callboard/internal/wake"
	"callboard/subscribe/proximity"
)

// Members says which robots belong to a hub's worlds. It is safe for concurrent use.
type Members struct{ hub *Hub }

// MembersOf returns a hub's members. A method would make them part of the public API.
func MembersOf(h *Hub) Members { return Members{h} }

// Remembered is a robot of another broker that its world misses while it is absent.
type Remembered struct {
	members.Member

	reports   uint64 // counts them
	confirmed bool   // a report since the broker started has shown HasPose
}

// noteMember follows a report that the stage takes.
func (s *Stage) noteMember(broker string, r *proximity.Report) {
	m := s.members[r.Robot]
	if broker == local || r.Removed {
		if m != nil {
			delete(s.members, r.Robot)
			wake.Signal(s.hub.membersChanged)
		}
		return
	}
	if m == nil {
		m = &Remembered{Member: members.Member{Robot: r.Robot, World: s.World}}
		s.members[r.Robot] = m
	}
	hasPose := r.Kind != proximity.Valued
	if m.Broker != broker || hasPose && !m.HasPose {
		wake.Signal(s.hub.membersChanged)
	}
	m.Broker = broker
	m.HasPose = m.HasPose || hasPose
	m.confirmed = m.confirmed || hasPose
	m.reports++
}

// belongsElsewhere reports whether a robot is remembered for a broker other than the given one.
func (s *Stage) belongsElsewhere(broker, robot string) bool {
	m := s.members[robot]
	return m != nil && m.Broker != broker
}

// seedMembers makes the stage miss the members that no broker has reported as present.
func (s *Stage) seedMembers() {
	now := s.hub.now()
	for robot, m := range s.members {
		if _, present := s.owners[robot]; present {
			continue
		}
		if m.HasPose && !s.stage.Compares(robot) {
			s.stage.Report(proximity.Report{Robot: robot, Kind: proximity.Gone}, now)
		}
		s.setValues(robot, &proximity.Values{Away: true})
	}
}

func (s *Stage) setValues(robot string, values *proximity.Values) {
	if s.hub.arguments != "" {
		s.stage.Report(proximity.Report{Robot: robot, Kind: proximity.Valued, Values: values}, s.hub.now())
	}
}

// Restore adds the members of an earlier incarnation. Call it before Run or TakeOver.
func (ms Members) Restore(all []members.Member) {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, m := range all {
		h.world(m.World).members[m.Robot] = &Remembered{Member: m}
	}
	for _, w := range h.worlds {
		for _, r := range w.journal.since(Present) { // it has moved to this broker
			delete(w.members, r.Robot)
		}
		if w.stage != nil {
			w.stage.seedMembers()
		}
	}
}

// Changed returns a channel, for one receiver, that is ready when All has changed.
func (ms Members) Changed() <-chan struct{} { return ms.hub.membersChanged }

// All returns the remembered robots of other brokers.
func (ms Members) All() (all []members.Member) {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, w := range h.worlds {
		for _, m := range w.members {
			all = append(all, m.Member)
		}
	}
	return all
}

// Absent returns the members that are not known to be present, or whose pose is only remembered.
func (ms Members) Absent() (all []Remembered) {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, w := range h.worlds {
		for robot, m := range w.members {
			if !w.hasPresent(robot) || m.HasPose && !m.confirmed {
				all = append(all, *m)
			}
		}
	}
	return all
}

func (w *world) hasPresent(robot string) bool {
	if w.stage == nil {
		return false
	}
	_, present := w.stage.owners[robot]
	return present
}

// Drop takes a result of Absent out of its world, unless it is present, is declared, or has been
// reported since. It reports whether it did.
func (ms Members) Drop(absent Remembered) bool {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.worlds[absent.World]
	if w == nil || w.hasPresent(absent.Robot) || h.config.Stage.Published.Has(absent.Robot) {
		return false
	}
	if m := w.members[absent.Robot]; m == nil || *m != absent {
		return false
	}
	delete(w.members, absent.Robot)
	wake.Signal(h.membersChanged)
	if w.stage != nil {
		w.stage.remove(absent.Robot)
	}
	return true
}

// DropUnclaimed takes a robot out of its world if it is neither present nor remembered for a
// broker, such as one that only the last frame before a takeover shows. It reports whether it did.
func (ms Members) DropUnclaimed(robot string) (dropped bool) {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, w := range h.worlds {
		if w.misses(robot) && w.members[robot] == nil {
			w.stage.remove(robot)
			dropped = true
		}
	}
	return dropped
}

// DropPose stops missing the pose of a result of Absent, unless a report has shown that it has one.
func (ms Members) DropPose(absent Remembered) {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.worlds[absent.World]
	if w == nil {
		return
	}
	m := w.members[absent.Robot]
	if m == nil || m.confirmed {
		return
	}
	m.HasPose = false
	wake.Signal(h.membersChanged)
	if w.stage != nil {
		w.stage.remove(m.Robot)
		w.stage.setValues(m.Robot, &proximity.Values{Away: !w.hasPresent(m.Robot)})
	}
}

func (s *Stage) remove(robot string) {
	s.stage.Report(proximity.Report{Robot: robot, Kind: proximity.Gone, Removed: true}, s.hub.now())
	wake.Signal(s.hub.wake)
}

// Dismiss takes a local robot that is away out of its world until Recall.
func (ms Members) Dismiss(world, robot string) {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	h.dismissed[robot] = true
	h.report(h.world(world), proximity.Report{Robot: robot, Kind: proximity.Gone, Removed: true})
}

// Recall lets a local robot's reports count again.
func (ms Members) Recall(robot string) {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.dismissed, robot)
}

// IsAway reports whether a world's stage misses a robot because it is not connected.
func (ms Members) IsAway(world, robot string) bool {
	h := ms.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.worlds[world]
	return w != nil && w.misses(robot)
}

func (w *world) misses(robot string) bool {
	return w.stage != nil && w.stage.stage.Compares(robot) && !w.hasPresent(robot) && !w.stage.hub.config.Stage.Published.Has(robot)
}
