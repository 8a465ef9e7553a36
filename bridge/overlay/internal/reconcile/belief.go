// Package reconcile compares what a client believes with the truth. An edge passes every
// state and robot event through a Belief, so they alternate, and asks it for corrections
// whenever the two may differ. A belief comes from the client: brokers neither store it nor
// send it to each other.
package reconcile

import (
	"callboard/bridge/overlay/internal/base"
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
	// Replaying says that the client may drop notifications that it had before a correction.
	Replaying bool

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
	repeat   bool // the next state is sent even if it is equal
	replayed bool // its sequence has nothing left that the client may drop
	ended    bool // its robot has been away since, so it is false even if no state follows
}

func (b *Belief[R]) edit(name string) *robot[R] {
	if b.robots[name] == nil {
		put(&b.robots, name, &robot[R]{})
	}
	return b.robots[name]
}

func (b *Belief[R]) view(name string) (r robot[R]) {
	if found := b.robots[name]; found != nil {
		r = *found
	}
	return r
}

// Robots lists the robots that have an entry, sorted.
func (b *Belief[R]) Robots() []string { return keys(b.robots) }

// IDs lists the subscriptions that have a state for a robot, sorted.
func (b *Belief[R]) IDs(robot string) []string { return keys(b.view(robot).states) }

// Names lists the entries for a robot's availability and that of its devices, sorted.
func (b *Belief[R]) Names(robot string) []string { return keys(b.view(robot).away) }

// Source returns the broker from which the client last heard of a robot, if that was noted.
func (b *Belief[R]) Source(robot string) base.BrokerID { return b.view(robot).source }

// SetSource notes that broker.
func (b *Belief[R]) SetSource(robot string, source base.BrokerID) { b.edit(robot).source = source }

// Away reports whether a robot is believed to be away.
func (b *Belief[R]) Away(robot string) bool { return b.view(robot).away[robot] }

// SetAway notes the availability of a robot or device, and reports whether it is news.
// Event says that it has just changed.
func (b *Belief[R]) SetAway(name string, away, event bool) (news bool) {
	of, _ := protocol.SplitAwayName(name)
	was, known := b.view(of).away[name]
	if was == away && (known || b.OfRobots == Exact || b.OfRobots == Assumed && !event) {
		return false
	}
	r := b.edit(of)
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
func (b *Belief[R]) Set(s State[R]) {
	if !s.Value {
		s = State[R]{ID: s.ID, Robot: s.Robot}
	}
	r := b.edit(s.Robot)
	if r.states[s.ID] == nil {
		put(&r.states, s.ID, &believed[R]{})
	}
	had := r.states[s.ID]
	had.State, had.repeat, had.ended = s, false, r.away[s.Robot]
}

// Accept takes the next state of a sequence, and reports whether it is news.
func (b *Belief[R]) Accept(s State[R]) (news bool) {
	had := b.view(s.Robot).states[s.ID]
	if had != nil && had.Value == s.Value && !had.repeat {
		return false
	}
	b.Set(s)
	b.robots[s.Robot].states[s.ID].repeat = b.Replaying && (had == nil || !had.replayed)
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
// The caller sends it and calls Set.
func (b *Belief[R]) Correct(robot, id string, t Truth[R]) (s State[R], due bool) {
	r := b.view(robot)
	had := r.states[id]
	if t.State == nil {
		if had == nil || !had.Value || t.Up && had.repeat && !had.ended && !b.Replaying { // an update awaits its first state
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
		due, had.replayed = had.Value != want || had.repeat, had.replayed || t.Up
		had.ended = had.ended && !want
	case b.OfStates == Assumed && s.Seq <= t.Resumed:
		if due = s.Value && (!t.Up || r.wasAway); !due {
			b.Set(s)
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
func (b *Belief[R]) Outlived(robot, id string) bool {
	s := b.view(robot).states[id]
	return s != nil && s.Value && s.repeat && s.ended
}

// Repeat lets the next states of an updated subscription pass even if they are no news.
func (b *Belief[R]) Repeat(id string) {
	for _, r := range b.robots { // order does not matter
		if s := r.states[id]; s != nil {
			s.repeat = true
		}
	}
}

// Forget drops the states of a subscription.
func (b *Belief[R]) Forget(id string) {
	for _, r := range b.robots { // order does not matter
		delete(r.states, id)
	}
}

// ForgetStates drops all states.
func (b *Belief[R]) ForgetStates() {
	for _, r := range b.robots { // order does not matter
		r.states = nil
	}
}

// Keep drops the robots that are not wanted.
func (b *Belief[R]) Keep(wanted func(robot string) bool) {
	for name := range b.robots { // order does not matter
		if !wanted(name) {
			delete(b.robots, name)
		}
	}
}

// Trim drops the entry of a robot if it has only a source.
func (b *Belief[R]) Trim(robot string) {
	if r := b.robots[robot]; r != nil && len(r.away)+len(r.states) == 0 {
		delete(b.robots, robot)
	}
}
