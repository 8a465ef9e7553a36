package overlaytest

import (
	"cmp"
	"slices"
	"strconv"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// testedSet is what the matcher tests readings of a key by.
type testedSet struct {
	handle api.Handle
	set    uint64
	subs   []*api.Subscription // by id
	states map[string]bool     // of subscriptions to changes, as they were told
}

func (s *testedSet) drop(id string) {
	s.subs = slices.DeleteFunc(s.subs, func(sub *api.Subscription) bool { return sub.ID == id })
	delete(s.states, id)
}

func (s *testedSet) put(sub *api.Subscription) {
	at, found := slices.BinarySearchFunc(s.subs, sub.ID, func(s *api.Subscription, id string) int { return cmp.Compare(s.ID, id) })
	if found {
		s.subs[at] = sub
	} else {
		s.subs = slices.Insert(s.subs, at, sub)
	}
	delete(s.states, sub.ID)
}

// tested is a subscription of a key that a reading has matched.
type tested struct {
	handle api.Handle
	sub    *api.Subscription
}

// set returns a key's set, and where it is or belongs.
func (x *broker) set(h api.Handle) (at int, found bool) {
	return slices.BinarySearchFunc(x.sets, h, func(s *testedSet, h api.Handle) int { return cmp.Compare(s.handle, h) })
}

// see lets a broker's matcher take the next change in.
func (c *cluster) see(x *broker) bool {
	if len(x.installs) == 0 {
		return false
	}
	in := x.installs[0]
	x.installs = x.installs[1:]
	at, found := x.set(in.Handle)
	if !found {
		x.sets = slices.Insert(x.sets, at, nil)
	}
	if !found || in.Whole {
		x.sets[at] = &testedSet{handle: in.Handle, states: map[string]bool{}}
	}
	s := x.sets[at]
	s.set = in.Set
	for _, id := range in.Drop {
		s.drop(id)
	}
	for _, sub := range in.Put {
		s.put(sub)
	}
	answer := &api.Installed{Handle: in.Handle, Set: in.Set, Robots: map[string]int{}}
	for _, id := range in.Count {
		answer.Robots[id] = 1
	}
	c.step(x.id, answer)
	return true
}

func (c *cluster) seeAll() {
	for _, x := range c.brokers {
		for c.see(x) {
		}
	}
}

// publish makes a reading at a source broker.
func (c *cluster) publish(i int) {
	x := c.brokers[i]
	if _, still := c.held[i]; still || !c.appeared[i] || !c.robots[i].up {
		return
	}
	if !c.slow || chance(c.choice, 3000) {
		for c.see(x) {
		}
	}
	c.reading++
	c.last[i], c.robots[i].read = c.reading, true
	c.match(i, (*testedSet).test)
}

// match hands the present reading over with what it has matched.
func (c *cluster) match(i int, test func(*testedSet, *api.Subscription, int) (protocol.Matched, bool)) {
	var hits []api.Hit
	var tests []tested
	var number []byte
	var reading *api.Reading
	for _, s := range c.brokers[i].sets {
		hit := api.Hit{Handle: s.handle, Set: s.set}
		for _, sub := range s.subs {
			if named, matches := test(s, sub, c.reading); matches {
				if reading == nil {
					number = strconv.AppendInt(nil, int64(c.reading), 10)
					reading = &api.Reading{Robot: robotName(i), Interface: "laser", Time: float64(c.reading)}
				}
				if sub.Messages {
					named.Values, reading.Messages = protocol.NoValues, number
				} else {
					reading.JSON = number
				}
				hit.Names = append(hit.Names, named)
				tests = append(tests, tested{s.handle, sub})
			}
		}
		if len(hit.Names) > 0 {
			hits = append(hits, hit)
		}
	}
	if len(hits) > 0 {
		c.tested[c.reading] = tests
		c.step(i, &api.Matched{Hits: hits, Reading: reading})
	}
	if !c.slow && !c.late {
		delete(c.tested, c.reading)
	}
}
