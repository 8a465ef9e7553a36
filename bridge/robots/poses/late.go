package poses

import (
	"maps"
	"slices"
	"time"

	"callboard/subscribe/proximity"
)

// lateMemory is how long a stage remembers that a robot's pose was late.
const lateMemory = 10 * time.Second

// noteLatePoses takes a frame that is about to be delivered.
func (s *Stage) noteLatePoses(f *proximity.Frame, now time.Duration) {
	maps.DeleteFunc(s.lateAt, func(_ string, at time.Duration) bool { return now-at > lateMemory })
	for i := range f.Poses {
		if p := &f.Poses[i]; p.IsLate {
			s.lateAt[p.Robot] = now
		}
	}
}

// Late returns the robots whose poses have missed a tick of a world within the given time, of at most 10 s.
func (h *Hub) Late(world string, within time.Duration) (robots []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.worlds[world]
	if w == nil || w.stage == nil {
		return nil
	}
	now := h.now()
	for robot, at := range w.stage.lateAt {
		if now-at <= within {
			robots = append(robots, robot)
		}
	}
	return robots
}

// markLate marks the poses and stream values of a broker whose link is slow. The aligner takes a
// steady delay for a clock that is behind, so the ticks do not miss them.
func (s *Stage) markLate(broker string) {
	poses := slices.Clone(s.frame.Poses)
	for i := range poses {
		poses[i].IsLate = poses[i].IsLate || s.lastBrokerOf(poses[i].Robot) == broker
	}
	s.frame = withPoses(s.frame, poses)
	if s.frame.Fleet == nil {
		return
	}
	members := slices.Clone(s.frame.Fleet.Members)
	for i := range members {
		m := &members[i]
		if m.Values == nil || s.lastBrokerOf(m.Robot) != broker {
			continue
		}
		m.Late = slices.Clone(m.Late)
		for _, v := range m.Values.List {
			if v.Due != 0 {
				m.Late = append(m.Late, v.Argument)
			}
		}
	}
	s.frame.Fleet = &proximity.Fleet{Members: members}
}
