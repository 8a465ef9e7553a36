package overlaytest

import (
	"fmt"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// convergePeriods is how long after the last fault a belief may differ from the truth.
const convergePeriods = 6

// pass lets periods pass in which clients read and acknowledge everything.
func (s *schedule) pass(periods int) {
	for i := 0; i <= periods; i++ {
		if i > 0 {
			s.period()
		}
		for more := true; more; more = s.move() {
			s.settle()
			s.prime()
			for _, p := range s.clients {
				p.acknowledge()
			}
		}
	}
}

// prime tests new change subscriptions against the latest readings, as the real matcher does.
func (s *schedule) prime() {
	defer func(newest int) { s.reading = newest }(s.reading)
	for _, i := range s.sources {
		if _, still := s.held[i]; still || !s.robots[i].read {
			continue
		}
		s.reading = s.last[i]
		s.match(i, func(set *testedSet, sub *api.Subscription, reading int) (protocol.Matched, bool) {
			if _, tested := set.states[sub.ID]; tested || sub.Trigger != protocol.TriggerChange {
				return protocol.Matched{}, false
			}
			return set.test(sub, reading)
		})
	}
}

// converges checks that all beliefs become true in a network that stays as it is.
func (s *schedule) converges(when string) {
	s.pass(convergePeriods)
	for _, p := range s.clients {
		if _, still := s.held[p.at]; still || !p.connected() || p.next != nil || !p.current() {
			continue
		}
		if wrong := s.misbelieves(p); wrong != "" {
			failf("%d periods %s, %s %s", convergePeriods, when, p.name, wrong)
		}
	}
}

// misbelieves compares a client's belief with the matchers, robots and links.
func (s *schedule) misbelieves(p *client) string {
	reached := s.reachedFrom(p.at)
	for _, i := range s.sources {
		robot := robotName(i)
		up := reached[i] && s.appeared[i] && s.robots[i].up
		truth := s.matcherStates(p, i)
		if _, heard := p.belief.sources[robot]; heard && (p.lists || p.anonymous) {
			if !reached[i] {
				s.marks["out of reach"]++
			}
			if p.processed.away[robot] == up {
				return fmt.Sprintf("believes away = %v of %s", up, robot)
			}
		}
		for _, id := range sortedKeys(p.subs) {
			if p.subs[id].sub.Trigger != protocol.TriggerChange {
				continue
			}
			believed, has := p.belief.states[id][robot]
			state, tested := truth[id]
			switch {
			case !has && !p.current(): // see changed
			case believed.State != (state && up):
				return fmt.Sprintf("believes %s = %v of %s", id, believed.State, robot)
			case up && tested && !has:
				return fmt.Sprintf("has no state %s of %s", id, robot)
			}
		}
	}
	return ""
}

// matcherStates returns the states that a source's matcher holds for a client; nil if its
// edge has no key there, as while the registry is unreachable (G3).
func (s *schedule) matcherStates(p *client, source int) map[string]bool {
	for _, k := range s.brokers[source].b.Keys() {
		if r, found := s.brokers[p.at].b.Route(k.Key); found && r.Down == brokerName(p.at) && k.Key.Client == p.name && k.Key.Session == p.birth() {
			if at, found := s.brokers[source].set(k.Handle); found {
				return s.brokers[source].sets[at].states
			}
		}
	}
	return nil
}

// outOfReach checks beliefs in whatever partition the schedule has left.
func (s *schedule) outOfReach() {
	for _, l := range s.links { // real links to a stalled broker time out
		if slices.Contains(s.still(), l.a) || slices.Contains(s.still(), l.b) {
			s.down(l)
		}
	}
	s.converges("after the last fault")
	s.pass(2)
	for _, p := range s.clients {
		if _, still := s.held[p.at]; !still && p.lists && !p.current() && p.connected() && p.next == nil && !p.doubted && len(p.subs) > 0 {
			s.releasedOutOfReach(p)
		}
	}
}

// releasedOutOfReach checks a client that reports no belief. It learns of a lost robot if
// its edge or any broker that is reachable knows the robot.
func (s *schedule) releasedOutOfReach(p *client) {
	reached := s.reachedFrom(p.at)
	for _, i := range s.sources {
		robot := robotName(i)
		if _, had := p.had[robot]; !had || reached[i] || !s.heardBy(reached, i) && !s.stayed(p, i) || s.lost[brokerName(i)] && !s.appeared[i] {
			continue
		}
		if !p.processed.away[robot] {
			failf("%s was not told that %s is away, whose broker has been unreachable for 8 periods", p.name, robot)
		}
		for _, id := range sortedKeys(p.subs) {
			isChange := p.subs[id].sub.Trigger == protocol.TriggerChange // another may have a state of the one that it replaced
			if isChange && s.stayed(p, i) && p.belief.states[id][robot].State {
				failf("%s was not told that %s of %s is false, whose broker has been unreachable for 8 periods", p.name, id, robot)
			}
		}
	}
}

// isolate cuts all links of a network at rest, and mends them. No reading helps the edges.
func (s *schedule) isolate() {
	if !s.faults {
		return
	}
	check := func(when string) {
		s.converges(when)
		for _, p := range s.clients {
			if wrong := s.misbelieves(p); wrong != "" && p.judgesStates() {
				failf("%s, %s %s", when, p.name, wrong)
			}
		}
	}
	if s.choice.Intn(2) == 0 {
		s.loseEdge()
	}
	for _, l := range s.links {
		s.down(l)
	}
	check("into isolation")
	for _, l := range s.cuts() {
		s.up(l)
	}
	check("after isolation")
}
