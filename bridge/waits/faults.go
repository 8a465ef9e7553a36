package waits

import (
	"fmt"
	"strings"
	"sync"

	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// blindness is what a wait's condition lacks.
type blindness struct {
	causes   []protocol.BlindCause
	isLogged bool            // the program has been warned of them
	hasRead  map[string]bool // the named robots that are known to have sent a reading
}

func (b *blindness) replace(causes []protocol.BlindCause) {
	b.causes = causes
	b.isLogged = false
}

func (b *blindness) noteRead(robot string) {
	if b.hasRead == nil {
		b.hasRead = map[string]bool{}
	}
	b.hasRead[robot] = true
}

// mayBeStarting reports whether a cause fits a robot that has yet to send its first reading.
func (b *blindness) mayBeStarting(robot string, cause protocol.BlindCause) bool {
	switch condition.Cause(cause.Cause) {
	case condition.Away, condition.NoReading, condition.NoDevice:
		return !b.hasRead[robot]
	}
	return false
}

// remark completes the message of a timeout.
func (b *blindness) remark() string {
	if len(b.causes) == 0 {
		return ""
	}
	return "; it is " + describe(b.causes[0])
}

func describe(cause protocol.BlindCause) string {
	const maxShown = 5
	robots := strings.Join(cause.Robots[:min(len(cause.Robots), maxShown)], ", ")
	if more := len(cause.Robots) - maxShown; more > 0 {
		robots += fmt.Sprintf(" and %d more", more)
	}
	return "blind for " + robots + ": " + cause.Message
}

// awaitedRobots returns the named robots that are blind, and that may only be starting.
func (w *wait) awaitedRobots() (robots []string) {
	for _, cause := range w.blindness.causes {
		for _, robot := range cause.Robots {
			if w.spec.Names(robot) && w.blindness.mayBeStarting(robot, cause) && !w.spec.AllowBlind {
				robots = append(robots, robot)
			}
		}
	}
	return robots
}

// reviewBlindness ends the wait if it is blind for a robot that it must see.
func (w *wait) reviewBlindness(isDriven func(robot string) bool) {
	for _, cause := range w.blindness.causes {
		for _, robot := range cause.Robots {
			isNeeded := w.spec.Names(robot) && !w.blindness.mayBeStarting(robot, cause) || isDriven(robot)
			if isNeeded && !w.spec.AllowBlind {
				w.failWith(fail(protocol.CodeBlind, "`%s` is blind for %s: %s", w.spec.Condition, robot, cause.Message))
			}
		}
	}
}

// logBlindness follows reviewBlindness, once it is known which robots are only starting.
func (w *wait) logBlindness() {
	if w.blindness.isLogged || w.hasEnded() {
		return
	}
	w.blindness.isLogged = true
	for _, cause := range w.blindness.causes {
		w.warnings = append(w.warnings, "`"+w.spec.Condition+"` is "+describe(cause))
	}
}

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

func (in *interruptions) numberWait() uint64 {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.nextNumber++
	return in.nextNumber - 1
}

func (in *interruptions) add(m protocol.Interrupted) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.byRobot == nil {
		in.byRobot = map[string]*interruption{}
	}
	in.byRobot[m.Robot] = &interruption{reason: m.Reason}
}

func (in *interruptions) remove(robots []string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, robot := range robots {
		delete(in.byRobot, robot)
	}
}

// raise ends a wait at the first interruption that concerns it. A wait that begins after that is not ended again.
func (in *interruptions) raise(w *wait) {
	in.mu.Lock()
	defer in.mu.Unlock()
	first := ""
	for robot, i := range in.byRobot {
		if (!i.isRaised || w.number < i.raisedBelow) && w.covers(robot) && (first == "" || robot < first) {
			first = robot
		}
	}
	if first == "" || w.fault != nil {
		return
	}
	i := in.byRobot[first]
	if !i.isRaised {
		i.isRaised = true
		i.raisedBelow = in.nextNumber
	}
	w.fault = fail(protocol.CodeInterrupted, "the velocity of %s was interrupted: %s", first, i.reason)
}
