package callboard

import (
	"maps"

	"callboard/subscribe/protocol"
)

// told is what a program was told of robots.
type told struct {
	away map[string]bool // robots and devices
	seen protocol.Versions
}

func (t told) take(r *protocol.Robot) {
	switch r.State {
	case protocol.RobotAway:
		t.away[r.Name()] = true
	case protocol.RobotUp:
		delete(t.away, r.Name())
	}
	maps.Copy(t.seen, r.Seen)
}

// robots keeps what has come apart from what is handled. A hello tells the first, so that
// nothing comes twice. State has the second: the queue ends with the process.
type robots struct {
	come, handled told
	waiting       []protocol.Robot // in the queue, each with the versions that have come behind it
}

func newRobots(away []string, seen protocol.Versions) robots {
	t := told{map[string]bool{}, protocol.Versions{}}
	for _, name := range away {
		t.away[name] = true
	}
	maps.Copy(t.seen, seen)
	return robots{come: t, handled: told{maps.Clone(t.away), maps.Clone(t.seen)}}
}

// queued takes a robot message that waits for the program now.
func (all *robots) queued(r protocol.Robot) {
	all.come.take(&r)
	seen := r.Seen
	r.Seen = protocol.Versions{}
	all.waiting = append(all.waiting, r)
	all.see(seen)
}

// see takes versions. They count as handled when all before them is.
func (all *robots) see(versions protocol.Versions) {
	maps.Copy(all.come.seen, versions)
	if n := len(all.waiting); n > 0 {
		maps.Copy(all.waiting[n-1].Seen, versions)
	} else {
		maps.Copy(all.handled.seen, versions)
	}
}

// handle says that the program has handled the oldest that waits.
func (all *robots) handle() {
	all.handled.take(&all.waiting[0])
	all.waiting = all.waiting[1:]
}

// forget forgets that robots are away of which the broker tells no more.
func (all *robots) forget(which func(robot string) bool) {
	for _, t := range []told{all.come, all.handled} {
		maps.DeleteFunc(t.away, func(name string, _ bool) bool {
			robot, _ := protocol.SplitAwayName(name)
			return which(robot)
		})
	}
}
