package overlay

import (
	"fmt"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/selector"
	"callboard/subscribe/protocol"
)

// A change subscription counts as one state for each known robot that it selects, from the moment
// that it is accepted. States have a share of their own, so that they never keep out a client without any.

// stateShare divides Config.Memory.
const stateShare = 4

// resumedShares is how many such shares the sessions that arrive with their subscriptions can fill.
const resumedShares = 2

// stateCapacity returns how many states fit into their share of the memory.
func (b *step) stateCapacity() int64 { return b.cfg.Memory / stateShare / stateMemory }

// statesOfAnySession are accepted even if the share is full, so that a new program can wait for a robot.
const statesOfAnySession = sessionMemory / stateMemory

// roomForStates returns how many more states a session's set may have. A store, new robots and
// other edges can exceed the capacity.
func (b *step) roomForStates(s *set) int64 {
	return max(0, b.stateCapacity()-b.usage.states, statesOfAnySession-s.states)
}

func (b *step) noMemoryForStates() *protocol.Error {
	return b.tooMuch(api.LimitMemory, fmt.Sprintf("this broker has memory for %d states, one for each robot of a change subscription or wait, and its clients, "+
		"including absent ones, leave too few: they have %d; "+
		"select fewer robots, unsubscribe, attach to another broker, or raise limits.memory", b.stateCapacity(), b.usage.states))
}

func (b *step) setStates(s *set, states int64) {
	b.usage.states += states - s.states
	s.states = states
}

// adjustStates follows a change of a set, until countStates counts it again.
func (b *step) adjustStates(s *set, delta int) {
	b.setStates(s, max(0, s.states+int64(delta)))
	s.countedFleet = -1
}

func (b *step) countSet(s *set, fleet selector.Fleet, mostRobots int) {
	if s.countedFleet != fleet.Size {
		s.countedFleet = fleet.Size
		b.setStates(s, int64(min(s.changeSelectors.Count(fleet), s.changes*mostRobots)))
	}
}
