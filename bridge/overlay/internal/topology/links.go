package topology

import (
	"cmp"
	"slices"

	"callboard/bridge/overlay/base"
)

// Session returns the session of the link to a neighbour, if the link is up.
func (t *Graph) Session(neighbour base.BrokerID) (session uint64, up bool) {
	session, up = t.links[neighbour]
	return session, up
}

// Neighbours returns the directly linked brokers, sorted. The caller must not modify the slice.
func (t *Graph) Neighbours() []base.BrokerID { return t.near }

// UpdateCost sets the cost of a link and reports whether it changed.
func (t *Graph) UpdateCost(neighbour base.BrokerID, cost Cost) bool {
	before := t.costs[neighbour]
	t.setCost(neighbour, cost)
	return t.costs[neighbour] != before
}

// SetLink records that the link to a neighbour is up.
func (t *Graph) SetLink(neighbour base.BrokerID, session uint64, cost Cost) {
	t.links[neighbour] = session
	t.setCost(neighbour, cost)
	if at, found := slices.BinarySearch(t.near, neighbour); !found {
		t.near = slices.Insert(t.near, at, neighbour)
	}
}

// setCost notes what a link costs; zero stands for the cost of one.
func (t *Graph) setCost(neighbour base.BrokerID, cost Cost) {
	if cost == 0 {
		delete(t.costs, neighbour)
		return
	}
	t.costs[neighbour] = min(max(cost, CostOne), MaxCost)
}

// OwnCosts returns what the links cost, as a link state lists it: nil if none was
// given a cost.
func (t *Graph) OwnCosts() []Cost {
	if len(t.costs) == 0 {
		return nil
	}
	all := make([]Cost, len(t.near))
	for i, id := range t.near {
		all[i] = cmp.Or(t.costs[id], CostOne)
	}
	return all
}

// DropLink records that the link to a neighbour is down.
func (t *Graph) DropLink(neighbour base.BrokerID) {
	delete(t.links, neighbour)
	delete(t.costs, neighbour)
	if at, found := slices.BinarySearch(t.near, neighbour); found {
		t.near = slices.Delete(t.near, at, at+1)
	}
}

// HasOwnCosts reports whether any of this broker's links has been given a cost.
func (t *Graph) HasOwnCosts() bool { return len(t.costs) > 0 }

// OwnCost returns the cost given to the link to a neighbour, or 0 if there is none.
func (t *Graph) OwnCost(neighbour base.BrokerID) Cost { return t.costs[neighbour] }
