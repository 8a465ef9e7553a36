package waits

import (
	"cmp"
	"fmt"
	"strings"

	"callboard/bridge/robots/blind"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// blindness is what a wait's condition lacks.
type blindness struct {
	causes   []protocol.BlindCause
	isLogged bool            // the program has been warned of them
	hasLeft  map[string]bool // the named robots that are known to have sent a reading before they were away
	hasSeen  map[string]bool // the robots that have had a state which was not blind
}

// noteState takes a match, or nil, and reports whether it is a blind state after one that was not.
func (b *blindness) noteState(match *protocol.Notify) (isLapse bool) {
	if match == nil || match.Subscriptions[0].State == nil {
		return false
	}
	if match.Subscriptions[0].Blind {
		return b.hasSeen[match.Robot]
	}
	b.hasSeen = orEmpty(b.hasSeen)
	b.hasSeen[match.Robot] = true
	return false
}

func (b *blindness) replace(causes []protocol.BlindCause) {
	b.causes = causes
	b.isLogged = false
	b.hasLeft = map[string]bool{}
}

// mayBeStarting reports whether a cause fits a robot that has yet to send its first reading.
func (w *wait) mayBeStarting(robot string, cause protocol.BlindCause) bool {
	switch condition.Cause(cause.Cause) {
	case condition.Away: // the report lasts a moment longer than the absence
		return !w.blindness.hasLeft[robot]
	case condition.NoReading, condition.NoDevice:
		return !w.cursor.HasRead[robot]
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
	return "blind for " + listRobots(cause.Robots) + ": " + cause.Message
}

func listRobots(robots []string) string {
	const maxShown = 5
	text := strings.Join(robots[:min(len(robots), maxShown)], ", ")
	if more := len(robots) - maxShown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// awaitedRobots returns the named robots that are blind, and that may only be starting.
func (w *wait) awaitedRobots() (robots []string) {
	for _, cause := range w.blindness.causes {
		for _, robot := range cause.Robots {
			if w.spec.Names(robot) && w.mayBeStarting(robot, cause) && !w.spec.AllowBlind {
				robots = append(robots, robot)
			}
		}
	}
	return robots
}

// noteLook takes what is known now of a robot that awaitedRobots has returned.
func (w *wait) noteLook(robot string, hasRead, isUp bool) {
	if hasRead {
		w.noteRead(robot)
	}
	w.blindness.hasLeft[robot] = w.cursor.HasRead[robot] && !isUp
}

// reviewBlindness ends the wait if it is blind for a robot that it must see. A delay loses no match.
func (w *wait) reviewBlindness(isDriven func(robot string) bool) {
	for _, cause := range w.blindness.causes {
		if blind.IsOnlyDelay(cause) {
			continue
		}
		for _, robot := range cause.Robots {
			isNeeded := w.spec.Names(robot) && !w.mayBeStarting(robot, cause) || isDriven(robot)
			if isNeeded && !w.spec.AllowBlind {
				w.failWith(w.blindError(robot, cause.Message))
			}
		}
	}
}

// reviewStates ends the wait at a state that has become false only because of blindness, which may precede
// its report. A robot that is not driven, and whose first state is blind, may only be starting.
func (w *wait) reviewStates(isDriven func(robot string) bool) {
	if w.spec.Trigger != protocol.TriggerChange || w.spec.AllowBlind || w.isRead() {
		return
	}
	hidesAFault := func(it item) bool {
		robot := it.match.Robot
		isResumed := w.spec.Cursor != "" && w.cursor.HasRead[robot] // its earlier states are unknown here
		return it.match.Subscriptions[0].Blind && (isDriven(robot) || isResumed || it.isLapse && w.spec.Names(robot))
	}
	if state := w.inbox.cutAt(hidesAFault); state != nil {
		w.fault = cmp.Or(w.fault, w.blindError(state.Robot, "an input is missing or invalid"))
	}
}

func (w *wait) blindError(robot, cause string) error {
	if w.isRead() { // the program has not written its condition
		return fail(protocol.CodeBlind, "cannot read %s: %s", robot, cause)
	}
	return fail(protocol.CodeBlind, "`%s` is blind for %s: %s", w.spec.Condition, robot, cause)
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
