package network

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// Path returns the cheapest path to a broker, or nil.
func (b *Network) Path(to api.BrokerID) []api.BrokerID { return b.topology.Path(to) }

func (b *Network) Reaches(to api.BrokerID) bool { return b.topology.Reaches(to) }

// Dearer reports whether a route's way up is dearer than the best path by more than a
// third, is not known, or is known to be lost (H4). Where no link was given a cost nobody
// asks.
func (b *Network) Dearer(r *Route) bool {
	t := &b.topology
	if !t.Weighted() || !b.Reaches(r.key.Source) {
		return false
	}
	if !r.exact {
		return true
	}
	sum, _, up := t.PathCost(r.Rest)
	return !up || 3*sum > 4*t.Distance(r.key.Source)
}

// doubtfulCost is from which cost on a link may be gone already.
const doubtfulCost = 2 * api.CostOne

// Doubtful reports whether a route's way up is to be left at once (H6): a link of it is
// lost, or may be while the way is dearer than the best path by more than a tenth.
func (b *Network) Doubtful(r *Route) bool {
	t := &b.topology
	if !t.Weighted() || !r.exact {
		return false
	}
	sum, dearest, up := t.PathCost(r.Rest)
	if up && dearest < doubtfulCost || !b.Reaches(r.key.Source) {
		return false
	}
	return !up || 10*sum > 11*t.Distance(r.key.Source)
}

// Untried reports whether, where links have costs, the best path is another than the way
// that a route has lost (H6).
func (b *Network) Untried(r *Route) bool {
	return b.topology.Weighted() && !slices.Equal(r.Rest, b.Path(r.key.Source))
}

// Costly reports whether some link has been given a cost.
func (b *Network) Costly() bool { return b.topology.Weighted() }
