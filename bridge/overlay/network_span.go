package overlay

import (
	"container/heap"
	"slices"
)

// span is the tree of the cheapest paths from this broker to all others. Where brokers move
// it is found many times a second, so it keeps the graph, and only what has changed is
// looked up again.
type span struct {
	known    bool   // since the last change
	round    uint64 // how often it was found
	vertices map[BrokerID]*vertex
	queue    spanQueue
	one      []BrokerID // of before, to be used again
	other    []BrokerID
}

// vertex is a broker of the graph.
type vertex struct {
	id    BrokerID
	arcs  []arc // its links
	fresh bool  // they are as the link states say

	round  uint64  // in which it was in reach last. The rest is of that one
	before *vertex // on the path to it; nil of this broker
	cost   uint64  // of that path
	at     int     // in the queue
}

type arc struct {
	to   *vertex
	cost Cost
}

func newSpan() span { return span{vertices: map[BrokerID]*vertex{}} }

func (s *span) vertex(id BrokerID) *vertex {
	v := s.vertices[id]
	if v == nil {
		v = &vertex{id: id}
		s.vertices[id] = v
	}
	return v
}

// touch notes that a link state has come or gone: the links that it names may be others.
func (s *span) touch(state *LinkState) {
	s.known = false
	s.vertex(state.Broker).fresh = false
	for _, id := range state.Neighbours {
		if v := s.vertices[id]; v != nil {
			v.fresh = false
		}
	}
}

// spanQueue has the paths that may be lengthened yet, the cheapest first.
type spanQueue []*vertex

func (q spanQueue) Len() int { return len(q) }

func (q spanQueue) Less(i, j int) bool { return q[i].cost < q[j].cost }

func (q spanQueue) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].at, q[j].at = i, j
}

// Push implements heap.Interface.
func (q *spanQueue) Push(x any) { *q = append(*q, x.(*vertex)) }

// Pop implements heap.Interface.
func (q *spanQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

// linkCostOf returns what a link costs: the more of what its ends say. It is none
// unless both say that it is up.
func (t *topology) linkCostOf(x, y BrokerID) (cost Cost, up bool) {
	there, up := t.states[x].costTo(y)
	back, upBack := t.states[y].costTo(x)
	return max(there, back), up && upBack
}

func (s *heardState) costTo(y BrokerID) (cost Cost, up bool) {
	if s == nil {
		return 0, false
	}
	at, found := slices.BinarySearch(s.Neighbours, y)
	switch {
	case !found:
		return 0, false
	case len(s.Costs) == 0:
		return CostOne, true
	}
	return s.Costs[at], true
}

// path returns the cheapest path to a broker, both ends in it: of several the
// one whose next broker has the lowest id, at every step; so that paths to one
// broker form a tree. Nil if there is none.
func (b *network) path(to BrokerID) []BrokerID {
	t := &b.topology
	if p, known := t.paths[to]; known {
		return p
	}
	if !b.reaches(to) {
		return nil
	}
	path := t.tree.vertices[to].way(nil)
	t.paths[to] = path
	return path
}

// way appends the path to a broker in reach.
func (v *vertex) way(path []BrokerID) []BrokerID {
	for ; v != nil; v = v.before {
		path = append(path, v.id)
	}
	slices.Reverse(path)
	return path
}

// reaches reports whether there is a path to a broker.
func (b *network) reaches(to BrokerID) bool {
	b.span()
	v := b.topology.tree.vertices[to]
	return v != nil && v.round == b.topology.tree.round
}

// span finds the paths to all brokers (Dijkstra). The cheapest is lengthened first, so one
// that is found later is never cheaper.
func (b *network) span() {
	t := &b.topology
	s := &t.tree
	if s.known {
		return
	}
	s.known = true
	s.round++
	s.offer(nil, s.vertex(b.cfg.ID), 0)
	for s.queue.Len() > 0 {
		x := heap.Pop(&s.queue).(*vertex)
		for _, a := range t.arcsOf(x) {
			s.offer(x, a.to, x.cost+uint64(a.cost))
		}
	}
}

// arcsOf returns a broker's links that are up.
func (t *topology) arcsOf(x *vertex) []arc {
	if x.fresh {
		return x.arcs
	}
	x.arcs, x.fresh = x.arcs[:0], true
	if state := t.states[x.id]; state != nil {
		for _, y := range state.Neighbours {
			if cost, up := t.linkCostOf(x.id, y); up {
				x.arcs = append(x.arcs, arc{t.tree.vertex(y), cost})
			}
		}
	}
	return x.arcs
}

// offer takes a path to y by way of x, if it is better than what is known.
func (s *span) offer(x, y *vertex, cost uint64) {
	switch {
	case y.round != s.round:
		y.round, y.before, y.cost, y.at = s.round, x, cost, len(s.queue)
		heap.Push(&s.queue, y)
	case cost < y.cost:
		y.before, y.cost = x, cost
		heap.Fix(&s.queue, y.at)
	case cost == y.cost && s.lower(x, y):
		y.before = x
	}
}

// lower reports whether the path to y by way of x has a lower id than the one that is known,
// where they part.
func (s *span) lower(x, y *vertex) bool {
	s.one, s.other = append(x.way(s.one[:0]), y.id), y.way(s.other[:0])
	return slices.Compare(s.one, s.other) < 0
}

// wayCost returns what a route's way up costs, and the dearest link of it. It is not up if a
// link is known to be lost.
func (t *topology) wayCost(r *route) (sum uint64, dearest Cost, up bool) {
	for i := 1; i < len(r.rest); i++ {
		cost, up := t.linkCostOf(r.rest[i-1], r.rest[i])
		if !up {
			return 0, 0, false
		}
		sum, dearest = sum+uint64(cost), max(dearest, cost)
	}
	return sum, dearest, true
}

// dearer reports whether a route's way up is dearer than the best path by more than a
// third, is not known, or is known to be lost (H4). Where no link was given a cost nobody
// asks.
func (b *network) dearer(r *route) bool {
	t := &b.topology
	if !t.costly || !b.reaches(r.key.Source) {
		return false
	}
	if !r.exact {
		return true
	}
	sum, _, up := t.wayCost(r)
	return !up || 3*sum > 4*t.tree.vertices[r.key.Source].cost
}

// doubtfulCost is from which cost on a link may be gone already.
const doubtfulCost = 2 * CostOne

// doubtful reports whether a route's way up is to be left at once (H6): a link of it is
// lost, or may be while the way is dearer than the best path by more than a tenth.
func (b *network) doubtful(r *route) bool {
	t := &b.topology
	if !t.costly || !r.exact {
		return false
	}
	sum, dearest, up := t.wayCost(r)
	if up && dearest < doubtfulCost || !b.reaches(r.key.Source) {
		return false
	}
	return !up || 10*sum > 11*t.tree.vertices[r.key.Source].cost
}

// untried reports whether, where links have costs, the best path is another than the way
// that a route has lost (H6).
func (b *network) untried(r *route) bool {
	return b.topology.costly && !slices.Equal(r.rest, b.path(r.key.Source))
}

// costly reports whether some link has been given a cost.
func (b *network) costly() bool { return b.topology.costly }
