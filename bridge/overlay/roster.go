package overlay

import (
	"slices"
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// roster is what is known of a source broker's robots: of this broker's own, too.
// It stays when its users go, so that an edge that is cut off when a client comes
// back knows which robots are away then.
type roster struct {
	broker  api.BrokerID
	version uint64 // 0: nothing is known yet
	stale   bool   // it was not heard of since it came into use: nothing is told by it
	robots  map[string]*api.Availability
	names   []string // sorted
	users   int      // inboxes here of its keys
	missed  int      // periods' ends since it was heard of
	heard   api.Instant
	out     bool // it is out of reach
	kept    keptRoster
	guessed bool // from that: only a whole one may follow

	present     []string // names, without removed robots and their devices
	lastRemoval uint64   // at least the Gone of each removed robot

	asked, answered uint64 // the version that a client waits for; equal if none does
}

// heardOf reports whether its broker was in reach at the last period's end.
func (v *roster) heardOf() bool { return v.missed <= 1 && !v.out }

// known reports whether clients can be told by the roster.
func (v *roster) known() bool { return v.version > 0 && !v.stale }

// overtook reports whether the roster is newer than a whole one that took a slower route. A source whose
// clock was set back has a lower version too, but tells it in answer to this roster's version.
func (v *roster) overtook(m *api.Robots) bool {
	return m.Whole && m.Version < v.version && m.From != v.version && !v.guessed
}

func newRoster(id api.BrokerID) *roster {
	return &roster{broker: id, robots: map[string]*api.Availability{}}
}

// replace takes what is said of all robots, or of some.
func (v *roster) replace(m *api.Robots) {
	v.version = m.Version
	if m.Whole {
		clear(v.robots)
		v.names = nil
		v.present = nil
	}
	for i := range m.Robots {
		v.put(&m.Robots[i])
	}
}

func (v *roster) put(a *api.Availability) (old *api.Availability) {
	old = v.robots[a.Robot]
	v.robots[a.Robot] = a
	if a.Removed {
		v.lastRemoval = max(v.lastRemoval, a.Gone)
	}
	if old == nil {
		v.names = withName(v.names, a.Robot)
	}
	if old == nil || old.Removed != a.Removed {
		v.updatePresent(a.Robot)
	}
	return old
}

// updatePresent puts an entry and those of its devices into present, or takes them out.
func (v *roster) updatePresent(name string) {
	robot, _ := protocol.SplitAwayName(name)
	isRemoved := v.robots[robot] != nil && v.robots[robot].Removed
	for _, entry := range append(v.devicesOf(name), name) {
		if isRemoved {
			v.present = withoutName(v.present, entry)
		} else {
			v.present = withName(v.present, entry)
		}
	}
}

// namesFor returns the sorted names that can concern a session, unless it has heard of their robots.
// A new session's work thus does not grow with the number of removed robots.
func (v *roster) namesFor(s *session) []string {
	if s.birth.Revision > v.lastRemoval { // see beganAfterRemoval
		return v.present
	}
	return v.names
}

func withName(sorted []string, name string) []string {
	if at, found := slices.BinarySearch(sorted, name); !found {
		return slices.Insert(sorted, at, name)
	}
	return sorted
}

func withoutName(sorted []string, name string) []string {
	if at, found := slices.BinarySearch(sorted, name); found {
		return slices.Delete(sorted, at, at+1)
	}
	return sorted
}

func (v *roster) remove(name string) {
	delete(v.robots, name)
	v.names = withoutName(v.names, name)
	v.present = withoutName(v.present, name)
}

// removeFunc removes the entries whose names meet a condition. It tests a robot before its devices.
func (v *roster) removeFunc(meets func(name string) bool) {
	v.names = slices.DeleteFunc(v.names, func(name string) bool {
		if !meets(name) {
			return false
		}
		delete(v.robots, name)
		return true
	})
	v.present = slices.DeleteFunc(v.present, func(name string) bool { return v.robots[name] == nil })
}

// fewRobots are told to the registry and to edges at each change; of more a
// quarter of a period's changes go together.
const fewRobots = 64

// find returns what is known of a robot or a device; nil: nothing. A device that
// was never away since its broker began is as its robot is.
func (v *roster) find(name string) *api.Availability {
	if a := v.robots[name]; a != nil {
		return a
	}
	if robot, device := protocol.SplitAwayName(name); device != "" {
		return v.robots[robot]
	}
	return nil
}

// devicesOf lists the names of a robot's devices that have an entry.
func (v *roster) devicesOf(robot string) (names []string) {
	prefix := robot + " "
	for at, _ := slices.BinarySearch(v.names, prefix); at < len(v.names) && strings.HasPrefix(v.names[at], prefix); at++ {
		if of, _ := protocol.SplitAwayName(v.names[at]); of == robot {
			names = append(names, v.names[at])
		}
	}
	return names
}
