package overlay

import "slices"

// path returns the cheapest path to a broker, or nil.
func (b *network) path(to BrokerID) []BrokerID { return b.topology.Path(to) }

func (b *network) reaches(to BrokerID) bool { return b.topology.Reaches(to) }

// dearer reports whether a route's way up is dearer than the best path by more than a
// third, is not known, or is known to be lost (H4). Where no link was given a cost nobody
// asks.
func (b *network) dearer(r *route) bool {
	t := &b.topology
	if !t.Weighted() || !b.reaches(r.key.Source) {
		return false
	}
	if !r.exact {
		return true
	}
	sum, _, up := t.PathCost(r.rest)
	return !up || 3*sum > 4*t.Distance(r.key.Source)
}

// doubtfulCost is from which cost on a link may be gone already.
const doubtfulCost = 2 * CostOne

// doubtful reports whether a route's way up is to be left at once (H6): a link of it is
// lost, or may be while the way is dearer than the best path by more than a tenth.
func (b *network) doubtful(r *route) bool {
	t := &b.topology
	if !t.Weighted() || !r.exact {
		return false
	}
	sum, dearest, up := t.PathCost(r.rest)
	if up && dearest < doubtfulCost || !b.reaches(r.key.Source) {
		return false
	}
	return !up || 10*sum > 11*t.Distance(r.key.Source)
}

// untried reports whether, where links have costs, the best path is another than the way
// that a route has lost (H6).
func (b *network) untried(r *route) bool {
	return b.topology.Weighted() && !slices.Equal(r.rest, b.path(r.key.Source))
}

// costly reports whether some link has been given a cost.
func (b *network) costly() bool { return b.topology.Weighted() }
