package holds

import (
	"cmp"
	"slices"
)

// Bounds of a Book.
const (
	// MaxOrders is how many standing orders a broker may know before it accepts no further one.
	MaxOrders = 64
	maxEnded  = 256
	maxScopes = 16384 // that one order has been released for
)

// Order is a hold on a pattern.
type Order struct {
	Hold
	Released []Scope `json:"released,omitempty"`
	Ended    bool    `json:"ended,omitempty"` // it holds no further robot
	// EndRank is above that of each order that was known to have ended before.
	EndRank uint64 `json:"end_rank,omitempty"`
}

func (o *Order) isReleasedFor(robot string) bool {
	return slices.ContainsFunc(o.Released, func(s Scope) bool { return s.Has(robot) })
}

// holds reports whether a robot must have the order's hold.
func (o *Order) holds(robot string) bool {
	return !o.Ended && o.Has(robot) && !o.isReleasedFor(robot)
}

// release releases some robots, and reports whether that is news. Released is replaced, because copies share it.
func (o *Order) release(scope Scope) bool {
	if slices.ContainsFunc(o.Released, func(s Scope) bool { return s.contains(scope) }) {
		return false
	}
	others := slices.DeleteFunc(slices.Clone(o.Released), scope.contains)
	if len(others) >= maxScopes {
		return false
	}
	o.Released = append(others, scope)
	o.Ended = o.Ended || scope.contains(o.Scope)
	return true
}

// merge takes what another broker knows of the order or a repetition, and reports whether that is news.
func (o *Order) merge(other Order) (changed bool) {
	switch {
	case other.Number < o.Number:
		return false
	case other.Number > o.Number:
		*o = other
		return true
	}
	known := map[Scope]bool{}
	for _, scope := range o.Released {
		known[scope] = true
	}
	for _, scope := range other.Released {
		if !known[scope] && o.release(scope) {
			changed = true
		}
	}
	o.EndRank = max(o.EndRank, other.EndRank)
	if other.Ended && !o.Ended {
		o.Ended = true
		changed = true
	}
	return changed
}

// orders have one entry for all repetitions of an order.
type orders []Order

func compareOrders(a, b Order) int {
	return cmp.Or(cmp.Compare(a.EndRank, b.EndRank), cmp.Compare(a.Number, b.Number), cmp.Compare(a.Broker, b.Broker))
}

func (all orders) find(h Hold) *Order {
	if h.Pattern == "" {
		return nil
	}
	wanted := h.identity()
	for i := range all {
		if all[i].Broker == h.Broker && all[i].identity() == wanted {
			return &all[i]
		}
	}
	return nil
}

func (all orders) standing() (list List) {
	for _, o := range all {
		if !o.Ended {
			list = append(list, o.Hold)
		}
	}
	return list
}

// merge takes orders, and reports whether any is news.
func (all *orders) merge(more []Order) (changed bool) {
	var added []Hold
	for _, other := range more {
		if known := all.find(other.Hold); known == nil {
			*all = append(*all, other)
			added = append(added, other.Hold)
		} else if known.merge(other) {
			changed = true
		}
	}
	all.prune()
	return changed || slices.ContainsFunc(added, func(h Hold) bool { return all.find(h) != nil })
}

// prune forgets the orders that have ended first. All brokers choose the same ones.
func (all *orders) prune() {
	var highest uint64
	for _, o := range *all {
		highest = max(highest, o.EndRank)
	}
	for i := range *all {
		if o := &(*all)[i]; o.Ended && o.EndRank == 0 {
			o.EndRank = highest + 1
		}
	}
	slices.SortFunc(*all, compareOrders)
	excess := len(*all) - len(all.standing()) - maxEnded
	*all = slices.DeleteFunc(*all, func(o Order) bool {
		if !o.Ended || excess <= 0 {
			return false
		}
		excess--
		return true
	})
}
