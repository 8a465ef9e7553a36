package overlaytest

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// test tests a reading by a subscription: one to changes is told its state at
// first and when it changes.
func (s *testedSet) test(sub *api.Subscription, reading int) (named protocol.Matched, matches bool) {
	holds := reading%len(sub.Condition) == 0
	if sub.Trigger != protocol.TriggerChange {
		return protocol.Matched{ID: sub.ID}, holds
	}
	if was, told := s.states[sub.ID]; told && was == holds {
		return named, false
	}
	s.states[sub.ID] = holds
	state := holds
	return protocol.Matched{ID: sub.ID, State: &state}, true
}

// ends reports whether a subscription was told last that it is true: that ends
// with the robot's session.
func (s *testedSet) ends(sub *api.Subscription, _ int) (named protocol.Matched, was bool) {
	if !s.states[sub.ID] {
		return named, false
	}
	s.states[sub.ID] = false
	return protocol.Matched{ID: sub.ID, State: new(bool)}, true
}

// leave is what a robot's session tells as it ends: states that were true are
// false. If its broker stands still, that comes with what waits.
func (c *cluster) leave(i int) {
	if c.appeared[i] {
		c.reading++
		c.match(i, (*testedSet).ends)
	}
}

// judgesStates reports whether a client's final states must be right. Those of a client that
// reports no belief need not be, if a gap or a lost store has coincided with its moves.
func (p *client) judgesStates() bool { return p.current() || p.c.changesHold && !p.belief.gaps }

// changed returns what is wrong with the client's states; "" if nothing. In the end all
// robots are up and have given readings.
func (p *client) changed() string {
	for i, reading := range p.c.last {
		for _, id := range sortedKeys(p.subs) {
			sub := p.subs[id].sub
			switch st, told := p.belief.states[id][robotName(i)]; {
			case sub.Trigger != protocol.TriggerChange || !p.judgesStates():
			case !told && (p.current() || p.c.calmRobots && !p.countsAsUpdate(i, id)):
				return id + " of " + robotName(i) + " was told no state since it began"
			case told && st.State != (reading%len(sub.Condition) == 0):
				return id + " of " + robotName(i) + " was told otherwise last"
			}
		}
	}
	return ""
}

// countsAsUpdate reports whether a subscription began while its client was disconnected, and a
// source never heard that the one before it with that id has ended.
func (p *client) countsAsUpdate(source int, id string) bool {
	a := p.subs[id]
	isPredecessor := func(sub *api.Subscription) bool { return sub.ID == id && !slices.Contains(a.versions, sub) }
	x := p.c.brokers[source]
	for _, k := range x.b.Keys() {
		if at, found := x.set(k.Handle); found && k.Key.Client == p.name {
			return a.beganOffline && slices.ContainsFunc(x.sets[at].subs, isPredecessor)
		}
	}
	return false
}
