package core

import "callboard/bridge/robots/judge"

// Ready is the output of one input, or of the rules' test of one reading.
type Ready struct {
	Events []Event // in order; valid during the call of Config.Output
	// Limits are all that are in force, if LimitsChanged. They are never modified.
	Limits        []Limit
	LimitsChanged bool
}

// Event is something that has happened to a rule.
type Event struct {
	Kind  EventKind
	Rule  int // its index
	State judge.State
	At    float64 // s: Unix time for a live robot, and else reading time
}

// EventKind says what has happened. A standby has only Changed.
type EventKind uint8

// The kinds of event.
const (
	Changed  EventKind = iota // it has a new state
	Rose                      // it has become true, which starts or extends a clip
	Latched                   // it holds the robot from now on
	Exceeded                  // the robot has been measured above its limit for over a second
	Blinded                   // of a live robot: it has been blind for a second, or its cause has changed
	Sighted                   // it is no longer blind after that
)
