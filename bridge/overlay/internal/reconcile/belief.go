// Package reconcile compares what a client believes with the truth. An edge passes every
// state and robot event through a Belief, so they alternate, and asks it for corrections
// whenever the two may differ. A belief comes from the client: brokers neither store it nor
// send it to each other.
package reconcile

import (
	"slices"

	"callboard/bridge/overlay/base"
	"callboard/subscribe/protocol"
)

// Knowledge says what it means that a belief has no entry for a state or robot.
type Knowledge uint8

const (
	// Exact means that the client reported its belief, so it has none either.
	Exact Knowledge = iota
	// Assumed means that it believes what its sequences carried before it resumed.
	Assumed
	// Unknown means that it may believe anything. The truth is sent again.
	Unknown
)

// Belief is what a client believes once it has received everything sent to it.
type Belief[R any] struct {
	OfStates, OfRobots Knowledge
	// MayDrop says that an earlier connection may have corrected or left out a state, and
	// delivered its number. The client then drops the replay of a state that it lacks.
	MayDrop bool

	robots map[string]*robot[R]
}

type robot[R any] struct {
	source  base.BrokerID
	away    map[string]bool // by name, of the robot and its devices
	wasAway bool            // at some time in this connection, so an assumed state is false
	states  map[string]*believed[R]
}

type believed[R any] struct {
	State[R]
	repeat bool // the next state is sent even if it is equal
	origin origin
	ended  bool // its robot has been away since, so it is false even if no state follows
}

// origin says where a client has a state from. It drops a notification that it has had before.
// That is harmless, unless a correction has replaced the state in between.
type origin uint8

const (
	fromSequence origin = iota
	fromEarlier         // from its sequence over an earlier connection, by assumption
	fromCorrection
	fromEither // a replay has followed a correction, so the client may have either value
)

func editRobot[R any](b *Belief[R], name string) *robot[R] {
	if b.robots[name] == nil {
		put(&b.robots, name, &robot[R]{})
	}
	return b.robots[name]
}

func viewRobot[R any](b *Belief[R], name string) (r robot[R]) {
	if found := b.robots[name]; found != nil {
		r = *found
	}
	return r
}

// Robots lists the robots that have an entry, sorted.
func Robots[R any](b *Belief[R]) []string { return keys(b.robots) }

// IDs lists the subscriptions that have a state for a robot, sorted.
func IDs[R any](b *Belief[R], robot string) []string { return keys(viewRobot(b, robot).states) }

// Believes reports whether a state has an entry.
func Believes[R any](b *Belief[R], robot, id string) bool {
	return viewRobot(b, robot).states[id] != nil
}

// MaybeTrueIDs lists the subscriptions whose state for a robot the client may believe true, sorted.
func MaybeTrueIDs[R any](b *Belief[R], robot string) (ids []string) {
	for id, s := range viewRobot(b, robot).states { // sorted below
		if s.Value || s.origin == fromEither {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// UnbelievedIDs lists the subscriptions that have a state for a robot in a table, but not in a belief, sorted.
func UnbelievedIDs[R any](b *Belief[R], t *Table[R], robot string) (ids []string) {
	believed := viewRobot(b, robot).states
	for id := range t.robots[robot] { // sorted below
		if believed[id] == nil {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Names lists the entries for a robot's availability and that of its devices, sorted.
func Names[R any](b *Belief[R], robot string) []string { return keys(viewRobot(b, robot).away) }

// Source returns the broker from which the client last heard of a robot, if that was noted.
func Source[R any](b *Belief[R], robot string) base.BrokerID { return viewRobot(b, robot).source }

// SetSource notes that broker.
func SetSource[R any](b *Belief[R], robot string, source base.BrokerID) {
	editRobot(b, robot).source = source
}

// Away reports whether a robot is believed to be away.
func Away[R any](b *Belief[R], robot string) bool { return viewRobot(b, robot).away[robot] }

// SetAway notes the availability of a robot or device, and reports whether it is news.
// Event says that it has just changed.
func SetAway[R any](b *Belief[R], name string, away, event bool) (news bool) {
	of, _ := protocol.SplitAwayName(name)
	was, known := viewRobot(b, of).away[name]
	if was == away && (known || b.OfRobots == Exact || b.OfRobots == Assumed && !event) {
		return false
	}
	r := editRobot(b, of)
	r.wasAway = r.wasAway || away && name == of && !event
	if away && name == of {
		for _, s := range r.states { // order does not matter
			s.ended = true
		}
	}
	if put(&r.away, name, away); !away && b.OfRobots == Exact {
		if delete(r.away, name); len(r.away) == 0 {
			r.away = nil
		}
	}
	return true
}

// Set notes that the client has a state.
func Set[R any](b *Belief[R], s State[R]) { setFrom(b, s, fromSequence) }

func setFrom[R any](b *Belief[R], s State[R], from origin) {
	if !s.Value && b.OfStates == Exact { // otherwise a false may have to be sent again
		s = State[R]{ID: s.ID, Robot: s.Robot}
	}
	r := editRobot(b, s.Robot)
	if r.states[s.ID] == nil {
		put(&r.states, s.ID, &believed[R]{})
	}
	had := r.states[s.ID]
	had.State, had.repeat, had.ended = s, false, r.away[s.Robot]
	had.origin = from
}

// SetCorrected notes that the client has been sent a correction.
func SetCorrected[R any](b *Belief[R], s State[R]) { setFrom(b, s, fromCorrection) }

// Suspect notes that the client may have either value of a state from before an outage, so the next one is news.
func Suspect[R any](b *Belief[R], s State[R]) {
	setFrom(b, s, fromEither)
	had := b.robots[s.Robot].states[s.ID]
	had.repeat = true
	had.ended = true
}

// Distrust withdraws the assumption that the client believes what its sequences carried.
// States that this connection has sent still count, unless the client may have dropped them.
func Distrust[R any](b *Belief[R], mayDrop bool) {
	if b.OfStates == Exact { // its false states have no reading to send again
		ForgetStates(b)
	}
	doubtsSent := mayDrop && !b.MayDrop
	b.OfStates = Unknown
	b.MayDrop = b.MayDrop || mayDrop
	for _, r := range b.robots { // order does not matter
		for id, s := range r.states {
			if s.origin == fromEarlier {
				delete(r.states, id)
			} else if s.origin == fromSequence && doubtsSent {
				s.origin = fromEither
			}
		}
	}
}

// Accept takes the next state of a sequence, and reports whether it is news.
// Replay says that the client may have had the notification before.
func Accept[R any](b *Belief[R], s State[R], replay bool) (news bool) {
	had := viewRobot(b, s.Robot).states[s.ID]
	if had != nil && had.Value == s.Value && !had.repeat {
		return false
	}
	corrected := b.MayDrop
	if had != nil {
		corrected = had.origin == fromCorrection || had.origin == fromEither
	}
	if replay && corrected {
		setFrom(b, s, fromEither)
	} else {
		Set(b, s)
	}
	return true
}

// Truth is what an edge knows of one state.
type Truth[R any] struct {
	Up      bool      // the robot is up and reachable
	State   *State[R] // the source's newest; nil if it has none
	Sent    uint64    // the sequence has been sent up to this number
	Resumed uint64    // the client resumed it after this number
}

// Correct returns the state that the client needs to believe `state && up`, if any.
// The caller sends it and calls SetCorrected.
func Correct[R any](b *Belief[R], robot, id string, t Truth[R]) (s State[R], due bool) {
	r := viewRobot(b, robot)
	had := r.states[id]
	if t.State == nil {
		if had == nil || !had.Value && had.origin != fromEither {
			return s, false
		}
		if t.Up && !had.ended && had.repeat { // an update awaits its first state
			return s, false
		}
		s = had.State
		s.Value = false
		s.Blind = true
		return s, true
	}
	if s = *t.State; t.Up && s.Seq > t.Sent { // it comes in sequence
		return s, false
	}
	want := s.Value && t.Up
	switch {
	case had != nil:
		due = had.Value != want || had.repeat || had.origin == fromEither
		had.ended = had.ended && !want
	case b.OfStates == Assumed && s.Seq <= t.Resumed:
		if due = s.Value && (!t.Up || r.wasAway); !due {
			setFrom(b, s, fromEarlier)
		}
	default:
		due = true
	}
	s.Value = want
	s.Blind = s.Blind || !t.Up
	return s, due
}

// Outlived reports whether a state from before an update is believed true of a robot that has
// been away since. Its false must not wait for the update to be confirmed.
func Outlived[R any](b *Belief[R], robot, id string) bool {
	s := viewRobot(b, robot).states[id]
	return s != nil && s.Value && s.repeat && s.ended
}

// Repeat lets the next states of an updated subscription pass even if they are no news.
func Repeat[R any](b *Belief[R], id string) {
	for _, r := range b.robots { // order does not matter
		if s := r.states[id]; s != nil {
			s.repeat = true
		}
	}
}

// Forget drops the states of a subscription.
func Forget[R any](b *Belief[R], id string) {
	for _, r := range b.robots { // order does not matter
		delete(r.states, id)
	}
}

// ForgetStates drops all states.
func ForgetStates[R any](b *Belief[R]) {
	for _, r := range b.robots { // order does not matter
		r.states = nil
	}
}

// Keep drops the robots that are not wanted.
func Keep[R any](b *Belief[R], wanted func(robot string) bool) {
	for name := range b.robots { // order does not matter
		if !wanted(name) {
			delete(b.robots, name)
		}
	}
}

// Trim drops the entry of a robot if it has only a source.
func Trim[R any](b *Belief[R], robot string) {
	if r := b.robots[robot]; r != nil && len(r.away)+len(r.states) == 0 {
		delete(b.robots, robot)
	}
}
