package waits

import (
	"strings"
	"sync"
	"time"

	"callboard/bridge/drive/leases"
)

// activity is for which robots a program waits, as their command timeouts must know.
type activity struct {
	mu       sync.Mutex
	byRobots map[string]*waiting
}

type waiting struct {
	robots   []string
	requests int
	endedAt  time.Time // of the last one
}

// begin counts an open request, until end is called.
func (a *activity) begin(robots []string) (end func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	key := strings.Join(robots, " ")
	if a.byRobots == nil {
		a.byRobots = map[string]*waiting{}
	}
	if a.byRobots[key] == nil {
		if len(a.byRobots) >= 2*maxOpen {
			a.dropEnded(0)
		}
		a.byRobots[key] = &waiting{robots: robots}
	}
	w := a.byRobots[key]
	w.requests++
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		w.requests--
		w.endedAt = time.Now()
	}
}

// dropEnded requires a.mu.
func (a *activity) dropEnded(age time.Duration) {
	for key, w := range a.byRobots {
		if w.requests == 0 && time.Since(w.endedAt) >= age {
			delete(a.byRobots, key)
		}
	}
}

// Waits returns the program's present and recent waits, for the renewal of its lease.
func (s *Set) Waits() (all []leases.Wait) {
	a := &s.activity
	a.mu.Lock()
	defer a.mu.Unlock()
	a.dropEnded(leases.Term)
	for _, w := range a.byRobots {
		one := leases.Wait{Robots: w.robots}
		if w.requests == 0 {
			one.Idle = max(time.Since(w.endedAt), time.Nanosecond)
		}
		all = append(all, one)
	}
	return all
}
