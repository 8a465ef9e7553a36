// Package topology keeps a broker's links and the link states of the network, and
// computes the cheapest paths. The caller does the flooding.
package topology

import (
	"slices"

	"callboard/bridge/overlay/base"
)

// Cost is the expected number of transmissions of a message over a link, in quarters.
type Cost uint64

// CostOne is the cost of a lossless link, and MaxCost that of an overdue one.
const (
	CostOne Cost = 4
	MaxCost Cost = 100 * CostOne
)

// State is a broker's announcement of its links. It converts to api.LinkState.
type State struct {
	Broker     base.BrokerID
	Number     uint64
	Neighbours []base.BrokerID // sorted
	URL        string
	Costs      []Cost // one for each neighbour, or empty if all are CostOne
	Elects     bool
	Named      base.BrokerID
}

type heardState struct {
	State
	heard base.Instant
}

// Graph is one broker's view of the network. Paths depend only on the states given
// to Put, including the broker's own.
type Graph struct {
	self     base.BrokerID
	links    map[base.BrokerID]uint64 // sessions of the links that are up
	near     []base.BrokerID          // the keys of links, sorted
	costs    map[base.BrokerID]Cost   // of the links that were given a cost
	states   map[base.BrokerID]*heardState
	paths    map[base.BrokerID][]base.BrokerID // cached since the last change
	tree     span
	weighted bool
}

// New returns the graph of a broker without links.
func New(self base.BrokerID) Graph {
	return Graph{
		self: self, links: map[base.BrokerID]uint64{}, costs: map[base.BrokerID]Cost{},
		states: map[base.BrokerID]*heardState{}, paths: map[base.BrokerID][]base.BrokerID{}, tree: newSpan(),
	}
}

// Put replaces a broker's state. It reports whether the broker's links or their
// costs changed, and whether the links themselves did. Its part in the election counts as a link.
func (t *Graph) Put(s *State, now base.Instant) (changed, relinked bool) {
	old := t.states[s.Broker]
	t.states[s.Broker] = &heardState{State: *s, heard: now}
	t.weighted = t.weighted || len(s.Costs) > 0
	alike := old != nil && slices.Equal(old.Neighbours, s.Neighbours) && old.Elects == s.Elects && old.Named == s.Named
	if alike && slices.Equal(old.Costs, s.Costs) {
		return false, false
	}
	clear(t.paths)
	if old != nil {
		t.tree.touch(&old.State)
	}
	t.tree.touch(s)
	return true, !alike
}

// State returns a broker's state, or nil. The caller must not modify it.
func (t *Graph) State(id base.BrokerID) *State {
	if s := t.states[id]; s != nil {
		return &s.State
	}
	return nil
}

// Len returns the number of known brokers.
func (t *Graph) Len() int { return len(t.states) }

// Brokers returns the known brokers, reachable or not, sorted.
func (t *Graph) Brokers() []base.BrokerID {
	ids := make([]base.BrokerID, 0, len(t.states))
	for id := range t.states {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// Weighted reports whether any state has ever listed costs.
func (t *Graph) Weighted() bool { return t.weighted }

// Refresh records that a known broker's state was received again.
func (t *Graph) Refresh(id base.BrokerID, now base.Instant) { t.states[id].heard = now }

// Heard returns when a broker was last reachable or announced, or 0 if it is unknown.
func (t *Graph) Heard(id base.BrokerID) base.Instant {
	if s := t.states[id]; s != nil {
		return s.heard
	}
	return 0
}

// Expire refreshes reachable brokers and forgets others last heard before a time.
func (t *Graph) Expire(now, before base.Instant) {
	for id, s := range t.states {
		switch {
		case id == t.self:
		case t.Reaches(id):
			s.heard = now
		case s.heard < before:
			t.tree.touch(&s.State)
			delete(t.tree.vertices, id)
			delete(t.states, id)
		}
	}
}
