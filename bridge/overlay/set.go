package overlay

import (
	"cmp"
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/selector"
	"callboard/subscribe/protocol"
)

// set is all subscriptions of a client: of its session at the edge, and of its
// key at a source broker. Where both are here they share one.
type set struct {
	subs      map[string]*sub
	hash      api.Hash // of the set
	bytes     int      // of its texts
	selectors selector.Set
	latest    int    // subscriptions that keep the latest only
	changes   int    // subscriptions with the trigger change
	comparing int    // subscriptions that compare robots
	ends      uint64 // how many subscriptions have ended: names in items are looked through again

	changeSelectors selector.Set // of the subscriptions with the trigger change
	states          int64        // that it counts as in usage.states
	countedFleet    int          // Fleet.Size when states was counted; -1 if the set has changed since
}

// whole returns a set as a message carries it.
func (s *set) whole() *api.SetChange {
	c := &api.SetChange{Whole: true}
	for _, sub := range s.sorted() {
		c.Put = append(c.Put, sub.member())
	}
	return c
}

// member returns what a message says of a subscription.
func (s *sub) member() api.Member { return api.Member{Subscription: s.Subscription, Since: s.began()} }

// want returns what the registry needs to know of a subscription.
func (s *sub) want() api.Want {
	return api.Want{ID: s.ID, Robots: s.Robots, Allowed: s.Allowed, Devices: s.Devices, Needs: s.Needs, Requires: s.Requires}
}

// filter returns the subscription's test of advertisements.
func (s *sub) filter() selector.Filter { return selector.NewFilter(s.Subscription, s.selector) }

// began returns since when the client of a subscription that is told at first what
// holds is to be told it; zero if no other one may have had its id, and of others.
func (s *sub) began() api.Epoch {
	if !s.toldAtFirst() {
		return api.Epoch{}
	}
	return s.since
}

// toldAtFirst reports whether its first notification tells what holds already.
func (s *sub) toldAtFirst() bool {
	return s.Trigger == protocol.TriggerChange || s.Trigger == protocol.TriggerRising || s.Initial
}

// robots returns how many match, as far as they have been counted.
func (s *sub) robots() (n int) {
	for _, c := range s.counted {
		n += c.robots
	}
	return n
}

func (s *sub) count(source api.BrokerID, robots int) {
	for i := range s.counted {
		if s.counted[i].source == source {
			s.counted[i].robots = robots
			return
		}
	}
	s.counted = append(s.counted, sourceCount{source, robots})
}

// selects reports whether a subscription of the set selects the robot of the
// present event, or may count it as a neighbour.
func (s *set) selects(r *selector.Pool, robot string) bool {
	return s.comparing > 0 || s.selectors.Selects(robot, r.Ask)
}

// diff returns what a message changes in a set. What is alike and has begun after this
// source broker has heard of it is another one.
func (s *set) diff(c *api.SetChange) (drop []string, put []api.Member) {
	if c == nil {
		return nil, nil
	}
	stays := make(map[string]bool, len(c.Put))
	for _, m := range c.Put {
		id := m.Subscription.ID
		stays[id] = true
		old := s.subs[id]
		switch {
		case old == nil || old.hash != m.Subscription.Hash():
			put = append(put, m)
		case m.Since.Compare(old.heard) > 0:
			drop, put = append(drop, id), append(put, m)
		}
	}
	if c.Whole {
		for _, old := range s.sorted() {
			if !stays[old.ID] {
				drop = append(drop, old.ID)
			}
		}
		return drop, put
	}
	for _, id := range c.Drop {
		if s.subs[id] != nil {
			drop = append(drop, id)
		}
	}
	return drop, put
}

func newSet() *set { return &set{subs: map[string]*sub{}} }

// sub is a subscription F in a session's set.
type sub struct {
	*api.Subscription
	born     uint64    // revision of its subscribe, as the source broker here counts: the same id may have named another one before
	begun    uint64    // the same as this edge counts: towards what has come of other brokers
	since    api.Epoch // the same towards readings of other brokers: older sets may have had another of its id
	heard    api.Epoch // at a source broker: of the set with which it came
	hash     api.Hash
	selector *selector.Selector
	counted  []sourceCount   // robots that matched when they were last counted
	updated  bool            // so a pending subscribed does not show that it is new
	failed   bool            // its condition failed while it ran
	untold   *protocol.Error // and the client was away
}

// sourceCount is how many robots of a source broker match.
type sourceCount struct {
	source api.BrokerID
	robots int
}

// liveThere leaves out of what another broker names what has ended since, or
// was not in the set by which it was tested.
func (s *set) liveThere(names []protocol.Matched, at api.Epoch) []protocol.Matched {
	live := func(id string) bool {
		sub := s.subs[id]
		return sub != nil && (at == api.Epoch{} || sub.since.Compare(at) <= 0)
	}
	for i := range names {
		if live(names[i].ID) {
			continue
		}
		var kept []protocol.Matched
		for j := range names {
			if live(names[j].ID) {
				kept = append(kept, names[j])
			}
		}
		return kept
	}
	return names
}

func (s *set) anySub(f func(*sub) bool) bool {
	for _, sub := range s.subs { // one is enough, whichever
		if f(sub) {
			return true
		}
	}
	return false
}

// sorted returns the set by id.
func (s *set) sorted() []*sub {
	return slices.SortedFunc(maps.Values(s.subs), func(a, b *sub) int { return cmp.Compare(a.ID, b.ID) })
}

// wants reports whether a subscription selects the robot, or may count it as a neighbour.
func (s *set) wants(name string) bool {
	return s.comparing > 0 || s.selectors.Selects(name, (*selector.Selector).Matches)
}

func (b *step) putSub(s *set, subscription *api.Subscription, hash api.Hash, revision uint64) *sub {
	added := &sub{Subscription: subscription, born: revision, begun: revision, hash: hash, selector: b.selectors.Acquire(subscription)}
	if old := s.subs[added.ID]; old != nil {
		added.born, added.begun, added.since = old.born, old.begun, old.since
		b.takeSub(s, old)
	}
	s.subs[added.ID] = added
	s.hash = api.AddHash(s.hash, hash)
	s.bytes += api.SubscriptionSize(subscription)
	b.usage.count(subscription, 1)
	s.selectors.Add(added.selector, 1)
	if api.KeepsLatest(added.Subscription) {
		s.latest++
	}
	if toChanges(added) {
		s.changes++
		s.changeSelectors.Add(added.selector, 1)
		b.adjustStates(s, added.selector.Count(b.fleet()))
	}
	if added.Compares {
		s.comparing++
	}
	return added
}

// freeSet lets go of a set.
func (b *step) freeSet(s *set) {
	b.setStates(s, 0)
	for _, sub := range s.subs { // order decides nothing: they are counted only
		b.selectors.Release(sub.selector)
		b.usage.count(sub.Subscription, -1)
	}
}

// change returns how a set differs from the one that a hash names; nil if it
// does not.
func change(from api.Hash, drop []string, put []*sub) *api.SetChange {
	if len(drop)+len(put) == 0 {
		return nil
	}
	c := &api.SetChange{From: from, Drop: drop}
	for _, sub := range put {
		c.Put = append(c.Put, sub.member())
	}
	return c
}

func (b *step) takeSub(s *set, old *sub) {
	delete(s.subs, old.ID)
	s.hash = api.SubtractHash(s.hash, old.hash)
	s.bytes -= api.SubscriptionSize(old.Subscription)
	b.usage.count(old.Subscription, -1)
	s.selectors.Add(old.selector, -1)
	b.selectors.Release(old.selector)
	if api.KeepsLatest(old.Subscription) {
		s.latest--
	}
	if toChanges(old) {
		s.changes--
		s.changeSelectors.Add(old.selector, -1)
		b.adjustStates(s, -old.selector.Count(b.fleet()))
	}
	if old.Compares {
		s.comparing--
	}
}
