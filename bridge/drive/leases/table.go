// Package leases knows until when the programs that drive a broker's robots count as present.
// It reads no clock. See DESIGN.md.
package leases

import (
	"maps"
	"path"
	"slices"
	"sync"
	"time"
)

const (
	// Term is how long a lease outlasts the last sign of its program. It leaves 0.2 s for the stop.
	Term = 3300 * time.Millisecond
	// Interval is the time between two renewals by a program's broker.
	Interval = 500 * time.Millisecond

	memoryTime    = 10 * time.Minute // for which a program that returns learns how its velocities have ended
	sweepInterval = time.Minute
)

// Renewal says that a program was present at some time.
type Renewal struct {
	Program    string    `json:"program"`
	Connection string    `json:"connection"` // on which it has shown that
	At         time.Time `json:"-"`
	IsLast     bool      `json:"last,omitempty"` // the program has ended since
	Waits      []Wait    `json:"waits,omitempty"`
}

// Wait says that a program waits for some robots, or has just done so.
type Wait struct {
	Robots []string      `json:"robots,omitempty"` // names or patterns; none: all
	Idle   time.Duration `json:"idle,omitempty"`   // since it has ended; 0: it has not
}

// Covers reports whether the wait is for a robot.
func (w Wait) Covers(robot string) bool {
	return len(w.Robots) == 0 || slices.ContainsFunc(w.Robots, func(pattern string) bool {
		matches, _ := path.Match(pattern, robot) // a client's patterns have been checked
		return matches
	})
}

// waitEnd returns when the program's latest wait for a robot ends, or zero if it has none. One
// that continues lasts as long as the lease.
func (r *Renewal) waitEnd(now time.Time, robot string) (end time.Time) {
	for _, w := range r.Waits {
		switch {
		case !w.Covers(robot):
		case w.Idle == 0:
			return now.Add(Term)
		case now.Add(-w.Idle).After(end):
			end = now.Add(-w.Idle)
		}
	}
	return end
}

// Velocity describes a program's latest velocity for a robot.
type Velocity struct {
	Robot     string `json:"robot"`
	IsRunning bool   `json:"running,omitempty"`
	// Interruption is why it has ended, unless its duration or its program has ended it.
	Interruption string `json:"interruption,omitempty"`
}

// Robot is the owner of one robot's motion. A Table calls it without a lock.
type Robot interface {
	// VelocityOf reports false if the robot knows of no velocity of the program.
	VelocityOf(program string) (Velocity, bool)
	// NoteWait is that of motion.Machine.
	NoteWait(now time.Time, program string, end time.Time)
	// HasEnded reports whether the broker has given the robot up.
	HasEnded() bool
	// ReviewLeases makes the robot look at Table.End. It must not block.
	ReviewLeases()
}

// Table has the leases at one broker. The zero value is empty. It is safe for concurrent use.
type Table struct {
	mu        sync.Mutex
	byProgram map[string]*lease
	sweptAt   time.Time
}

type lease struct {
	latest Renewal
	robots map[string]Robot // by name, those that were sent a velocity
}

// Add takes a velocity for a robot, which also shows that its program was present.
func (t *Table) Add(now time.Time, r Renewal, name string, robot Robot) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.apply(now, r).robots[name] = robot
}

// Renew takes a renewal, and returns the program's velocities. That of a robot which the broker
// has given up is returned only once, because the program may go on to drive it at another broker.
func (t *Table) Renew(now time.Time, r Renewal) (all []Velocity) {
	t.mu.Lock()
	l := t.apply(now, r)
	robots := maps.Clone(l.robots)
	isLatest := r.Connection == l.latest.Connection // one that the program has left knows nothing of its waits
	t.mu.Unlock()
	for name, robot := range robots {
		if r.IsLast {
			robot.ReviewLeases()
			continue
		}
		if robot.HasEnded() {
			t.remove(l, name, robot)
		}
		if isLatest {
			robot.NoteWait(now, r.Program, r.waitEnd(now, name))
		}
		if v, isKnown := robot.VelocityOf(r.Program); isKnown {
			all = append(all, v)
		}
	}
	return all
}

func (t *Table) remove(from *lease, name string, robot Robot) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if from.robots[name] == robot {
		delete(from.robots, name)
	}
}

// End returns when a program's lease ends unless it is renewed, or zero if the program has ended.
func (t *Table) End(program string) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.byProgram[program]
	if l == nil || l.latest.IsLast {
		return time.Time{}
	}
	return l.latest.At.Add(Term)
}

// apply requires t.mu.
func (t *Table) apply(now time.Time, r Renewal) *lease {
	if now.Sub(t.sweptAt) > sweepInterval {
		t.sweptAt = now
		maps.DeleteFunc(t.byProgram, func(_ string, l *lease) bool { return now.Sub(l.latest.At) > memoryTime })
	}
	if t.byProgram == nil {
		t.byProgram = map[string]*lease{}
	}
	l := t.byProgram[r.Program]
	switch {
	case l == nil:
		l = &lease{latest: r, robots: map[string]Robot{}}
		t.byProgram[r.Program] = l
	case r.Connection == l.latest.Connection:
		l.latest.IsLast = l.latest.IsLast || r.IsLast
		if r.At.After(l.latest.At) {
			l.latest.At = r.At
		}
	case r.At.After(l.latest.At): // otherwise the program has left that connection
		l.latest = r
	}
	return l
}
