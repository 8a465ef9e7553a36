package proximity

import (
	"maps"
	"slices"
	"time"

	"callboard/internal/sorting"
)

// allowance is how long a robot that is new to the ticks may take for its first pose. A known
// robot has none, because the others would be clear of a robot that may be next to them.
const allowance = time.Second

// member is a robot of the world that has or had a position device.
type member struct {
	name  string
	track *track // nil while it is away or has no pose
	away  bool
	waits bool // the aligner holds reports of it

	added   time.Duration
	fresh   bool      // it is new: no closed tick has listed it, and it has not returned
	line    *timeline // the main one when it appeared, while it is fresh
	due     int64     // µs on that timeline, from which it is missed
	removed bool

	alignment
}

// member finds or adds a robot.
func (s *Stage) member(name string, now time.Duration) *member {
	m := s.members[name]
	if m == nil {
		m = &member{name: name, added: now, fresh: !s.isResuming, due: Never} // the other stage may have known it
		s.members[name], s.sorted = m, nil
	}
	return m
}

// appear starts the allowance of a new robot.
func (s *Stage) appear(m *member) {
	if m.due != Never {
		return
	}
	if m.due = Never + 1; len(s.lines) > 0 {
		m.line = s.main()
		m.due = max(m.line.front, m.line.standing) + allowance.Microseconds()
	}
}

// remove forgets a robot that was removed, unless it has returned since.
func (s *Stage) remove(m *member) {
	if m.removed && s.members[m.name] == m {
		delete(s.members, m.name)
		s.sorted = nil
	}
}

func (s *Stage) sortedMembers() []*member {
	if s.sorted == nil {
		for _, name := range sorting.Keys(s.members) {
			s.sorted = append(s.sorted, s.members[name])
		}
	}
	return s.sorted
}

// missing returns the robots that are not among a tick's poses. present of those are members.
// A missing robot is no longer new. The result is the previous tick's slice if nothing has changed.
func (l *timeline) missing(tick int64, poses []Pose, present int) []string {
	s := l.stage
	if present == len(s.members) {
		l.unplaced = nil
		return nil
	}
	names := s.scratch[:0]
	for _, m := range s.sortedMembers() {
		for len(poses) > 0 && poses[0].Robot < m.name {
			poses = poses[1:]
		}
		if (len(poses) == 0 || poses[0].Robot != m.name) && !l.mayBeAbsent(m, tick) {
			m.fresh = false
			names = append(names, m.name)
		}
	}
	if s.scratch = names; !slices.Equal(names, l.unplaced) {
		l.unplaced = append([]string(nil), names...)
	}
	return l.unplaced
}

// mayBeAbsent reports whether a robot is still starting at a tick.
func (l *timeline) mayBeAbsent(m *member, tick int64) bool {
	if !m.fresh {
		return false
	}
	t := l.byName[m.name]
	isBehind := t != nil && t.behind
	isElsewhere := t == nil && (m.away || m.track != nil)
	if m.doubted || isBehind || isElsewhere {
		return m.line == l && tick < m.due-allowance.Microseconds() // it appeared after the tick
	}
	if t != nil && t.current.time != Never {
		return false
	}
	isTimelineStarting := tick < l.first+allowance.Microseconds()
	isRobotStarting := m.line == l && tick < m.due
	return isTimelineStarting || isRobotStarting
}

// Unplaced returns, sorted, the robots that are missing from the world's latest tick. That includes
// those on another timeline, and those that are away or have sent no pose while no ticks close.
func (s *Stage) Unplaced(now time.Duration) (names []string) {
	main := s.main()
	for _, m := range s.sortedMembers() {
		isDue := !m.fresh || now >= m.added+allowance
		missed := m.away || m.track == nil && isDue && (s.aligner.running || !m.waits)
		if t := m.track; t != nil {
			_, missed = slices.BinarySearch(main.unplaced, m.name)
			missed = missed || t.line != main && t.line.begun
		}
		if missed {
			names = append(names, m.name)
		}
	}
	return s.guests.addUnplaced(names)
}

func (s *Stage) setDoubt(robot, doubt string) {
	if s.doubts[robot] == doubt {
		return
	}
	doubts := map[string]string{}
	maps.Copy(doubts, s.doubts)
	doubts[robot] = doubt
	if doubt == "" {
		delete(doubts, robot)
	}
	s.doubts = doubts
}
