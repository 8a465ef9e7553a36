package registry

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/internal/selector"
)

// directory is what brokers advertise, and whose each robot's name is.
type directory struct {
	robots  map[api.BrokerID]map[string]*api.Advertisement // by broker and name
	holders map[string]api.BrokerID                        // of robots' names
	claims  map[string]int                                 // how many brokers advertise a name
	fresh   map[string]bool                                // names of robots that a set may match now and could not before
}

func newDirectory() directory {
	return directory{robots: map[api.BrokerID]map[string]*api.Advertisement{}, holders: map[string]api.BrokerID{}, claims: map[string]int{}, fresh: map[string]bool{}}
}

// advertise takes what a broker advertises of a robot. It returns what it did before;
// nil: nothing.
func (b *directory) advertise(id api.BrokerID, one api.Advertisement) (old *api.Advertisement) {
	all := b.robots[id]
	if all == nil {
		all = map[string]*api.Advertisement{}
		b.robots[id] = all
	}
	if old = all[one.Robot]; old == nil {
		b.claims[one.Robot]++
	}
	if old == nil || !matchesAlike(old, &one) {
		b.fresh[one.Robot] = true
	}
	all[one.Robot] = &one
	return old
}

// withdraw takes an advertisement back.
func (b *directory) withdraw(id api.BrokerID, name string) {
	all := b.robots[id]
	if all[name] == nil {
		return
	}
	if delete(all, name); len(all) == 0 {
		delete(b.robots, id)
	}
	if b.claims[name]--; b.claims[name] == 0 {
		delete(b.claims, name)
	}
}

// matching finds the brokers that have registered a robot that s can match, of
// the given robots (nil: all), until found returns false. Those to be skipped
// are not looked at.
func (b *directory) matching(s selector.Filter, robots map[string]bool, skip, found func(api.BrokerID) bool) {
	test := func(name string) (goOn bool) {
		id := b.holders[name]
		return id == "" || skip(id) || !s.MayMatch(b.robots[id][name]) || found(id)
	}
	switch {
	case s.Candidates() != nil: // only these can
		for _, name := range s.Candidates() {
			if (robots == nil || robots[name]) && !test(name) {
				return
			}
		}
	case robots != nil:
		for name := range robots { // all are asked: order decides nothing
			if !test(name) {
				return
			}
		}
	default:
		for id := range b.robots { // the same
			if !skip(id) && b.canMatch(id, s) && !found(id) {
				return
			}
		}
	}
}

// AnyCanMatch reports whether a robot is registered that s can match.
func (b *directory) AnyCanMatch(s selector.Filter) (can bool) {
	b.matching(s, nil, func(api.BrokerID) bool { return false }, func(api.BrokerID) bool { can = true; return false })
	return can
}

// canMatch reports whether a broker has registered a robot that s can match.
func (b *directory) canMatch(id api.BrokerID, s selector.Filter) bool {
	for _, robot := range b.robots[id] { // one is enough, whichever
		if b.holders[robot.Robot] == id && s.MayMatch(robot) {
			return true
		}
	}
	return false
}

// rival returns the lowest broker beside one that advertises a name.
func (b *directory) rival(name string, but api.BrokerID) (lowest api.BrokerID) {
	for id, all := range b.robots { // the lowest: order decides nothing
		if id != but && all[name] != nil && (lowest == "" || id < lowest) {
			lowest = id
		}
	}
	return lowest
}

// topRank returns the highest rank with which a name is advertised. Only brokers with
// that rank can have the name.
func (b *directory) topRank(name string) (top uint64) {
	for _, all := range b.robots { // the highest: order decides nothing
		if one := all[name]; one != nil {
			top = max(top, api.TurnRank(one.Turn))
		}
	}
	return top
}

// matchesAlike reports whether every filter gives the same result for two advertisements of a robot.
func matchesAlike(a, b *api.Advertisement) bool {
	return a.World == b.World && slices.Equal(a.Devices, b.Devices) && (a.Devices == nil) == (b.Devices == nil) && slices.Equal(a.Bounds, b.Bounds)
}

// Advertised returns the broker that has a robot's name, and its advertisement.
func (b *directory) Advertised(robot string) (at api.BrokerID, a api.Advertisement, found bool) {
	at = b.holders[robot]
	if one := b.robots[at][robot]; one != nil {
		return at, *one, true
	}
	return "", api.Advertisement{}, false
}

// RobotNames returns the names that belong to a broker, in order.
func (b *directory) RobotNames() []string { return base.SortedKeys(b.holders) }

// holderOf returns the broker that a name belongs to, "" if none advertises it: one
// that may be the only one is named.
func (b *directory) holderOf(name string, only api.BrokerID) (holder api.BrokerID) {
	switch {
	case b.claims[name] == 0:
		return ""
	case b.claims[name] == 1 && b.robots[only][name] != nil:
		return only
	}
	oldest, top := api.Never, b.topRank(name)
	for id, all := range b.robots { // the oldest, then the lowest: order decides nothing
		if one := all[name]; one != nil && api.TurnRank(one.Turn) == top && (one.Claimed < oldest || one.Claimed == oldest && id < holder) {
			holder, oldest = id, one.Claimed
		}
	}
	return holder
}
