package topology

import (
	"container/heap"
	"slices"

	"callboard/bridge/overlay/base"
)

// span is the tree of the cheapest paths from this broker to all others. Where brokers move
// it is found many times a second, so it keeps the graph, and only what has changed is
// looked up again.
type span struct {
	known    bool   // since the last change
	round    uint64 // how often it was found
	vertices map[base.BrokerID]*vertex
	queue    spanQueue
	one      []base.BrokerID // of before, to be used again
	other    []base.BrokerID
}

// vertex is a broker of the graph.
type vertex struct {
	id    base.BrokerID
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

func newSpan() span { return span{vertices: map[base.BrokerID]*vertex{}} }

func (s *span) vertex(id base.BrokerID) *vertex {
	v := s.vertices[id]
	if v == nil {
		v = &vertex{id: id}
		s.vertices[id] = v
	}
	return v
}

// touch notes that a link state has come or gone: the links that it names may be others.
func (s *span) touch(state *State) {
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

// LinkCost returns what a link costs: the more of what its ends say. It is none
// unless both say that it is up.
func (t *Graph) LinkCost(x, y base.BrokerID) (cost Cost, up bool) {
	there, up := t.states[x].costTo(y)
	back, upBack := t.states[y].costTo(x)
	return max(there, back), up && upBack
}

func (s *heardState) costTo(y base.BrokerID) (cost Cost, up bool) {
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

// Path returns the cheapest path to a broker, both ends in it: of several the
// one whose next broker has the lowest id, at every step; so that paths to one
// broker form a tree. Nil if there is none.
func (t *Graph) Path(to base.BrokerID) []base.BrokerID {
	if p, known := t.paths[to]; known {
		return p
	}
	if !t.Reaches(to) {
		return nil
	}
	path := t.tree.vertices[to].way(nil)
	t.paths[to] = path
	return path
}

// way appends the path to a broker in reach.
func (v *vertex) way(path []base.BrokerID) []base.BrokerID {
	for ; v != nil; v = v.before {
		path = append(path, v.id)
	}
	slices.Reverse(path)
	return path
}

// Reaches reports whether there is a path to a broker.
func (t *Graph) Reaches(to base.BrokerID) bool {
	t.span()
	v := t.tree.vertices[to]
	return v != nil && v.round == t.tree.round
}

// span finds the paths to all brokers (Dijkstra). The cheapest is lengthened first, so one
// that is found later is never cheaper.
func (t *Graph) span() {
	s := &t.tree
	if s.known {
		return
	}
	s.known = true
	s.round++
	s.offer(nil, s.vertex(t.self), 0)
	for s.queue.Len() > 0 {
		x := heap.Pop(&s.queue).(*vertex)
		for _, a := range t.arcsOf(x) {
			s.offer(x, a.to, x.cost+uint64(a.cost))
		}
	}
}

// arcsOf returns a broker's links that are up.
func (t *Graph) arcsOf(x *vertex) []arc {
	if x.fresh {
		return x.arcs
	}
	x.arcs, x.fresh = x.arcs[:0], true
	if state := t.states[x.id]; state != nil {
		for _, y := range state.Neighbours {
			if cost, up := t.LinkCost(x.id, y); up {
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

// PathCost returns what a path costs, and its most expensive link. It is not up if a
// link is known to be lost.
func (t *Graph) PathCost(path []base.BrokerID) (sum uint64, dearest Cost, up bool) {
	for i := 1; i < len(path); i++ {
		cost, up := t.LinkCost(path[i-1], path[i])
		if !up {
			return 0, 0, false
		}
		sum, dearest = sum+uint64(cost), max(dearest, cost)
	}
	return sum, dearest, true
}

// Distance returns the cost of the cheapest path to a broker, which must be reachable.
func (t *Graph) Distance(to base.BrokerID) uint64 {
	t.span()
	return t.tree.vertices[to].cost
}
