package waits

import (
	"sync"

	"callboard/internal/sorting"
	"callboard/internal/wake"
	"callboard/subscribe/protocol"
)

// interruptions has the program's velocities that were ended for it, until it commands their robots again.
type interruptions struct {
	mu         sync.Mutex
	byRobot    map[string]*interruption
	nextNumber uint64 // of a wait
}

type interruption struct {
	reason      string
	isRaised    bool
	raisedBelow uint64 // the waits from this number on began after it was raised
}

// Interrupt takes a velocity that was ended for the program. It takes no lock of a wait.
func (s *Set) Interrupt(m protocol.Interrupted) {
	s.interruptions.add(m)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.open {
		wake.Signal(w.changed)
	}
}

// NoteMotion takes the robots that have accepted a new motion or a stop of the program.
func (s *Set) NoteMotion(robots []string) {
	if s.interruptions.remove(robots) {
		s.config.Settled()
	}
}

// Unraised returns the interruptions that no wait has raised, which the client's next connection must know.
func (s *Set) Unraised() (all []protocol.Interrupted) {
	in := &s.interruptions
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, robot := range sorting.Keys(in.byRobot) {
		if i := in.byRobot[robot]; !i.isRaised {
			all = append(all, protocol.Interrupted{Robot: robot, Reason: i.reason})
		}
	}
	return all
}

// raiseInterruption ends a wait at the first interruption that concerns it. It requires w.mu.
func (s *Set) raiseInterruption(w *wait) {
	if w.fault != nil {
		return
	}
	robot, found := s.interruptions.find(w)
	if found == nil {
		return
	}
	w.fault = fail(protocol.CodeInterrupted, "the velocity of %s was interrupted: %s", robot, found.reason)
	w.onFault = func() {
		s.interruptions.markRaised(found)
		s.config.Settled()
	}
}

func (in *interruptions) numberWait() uint64 {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.nextNumber++
	return in.nextNumber - 1
}

func (in *interruptions) add(m protocol.Interrupted) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.byRobot = orEmpty(in.byRobot)
	in.byRobot[m.Robot] = &interruption{reason: m.Reason}
}

// remove reports whether it has removed any.
func (in *interruptions) remove(robots []string) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	before := len(in.byRobot)
	for _, robot := range robots {
		delete(in.byRobot, robot)
	}
	return len(in.byRobot) < before
}

// find leaves out those that were raised before a wait began.
func (in *interruptions) find(w *wait) (first string, found *interruption) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for robot, i := range in.byRobot {
		if (!i.isRaised || w.number < i.raisedBelow) && w.covers(robot) && (found == nil || robot < first) {
			first, found = robot, i
		}
	}
	return first, found
}

func (in *interruptions) markRaised(i *interruption) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !i.isRaised {
		i.isRaised = true
		i.raisedBelow = in.nextNumber
	}
}
