package overlaytest

import "callboard/subscribe/protocol"

// runHandovers is the body of a Handover schedule. Clients have change subscriptions and move
// while states are in flight, often to or from a broker that is cut off. Readings are rare,
// because the next change of a state would hide a wrong belief.
func (s *schedule) runHandovers() {
	s.settle()
	s.now += second / 1000 // the robots' start is no outage within the sessions
	for _, p := range s.clients {
		p.attach(s.choice.Intn(len(s.brokers)))
		s.changeStates(p)
		if s.limited {
			s.missFirstStates(p)
		}
	}
	for range 4 + s.choice.Intn(16) {
		p := pick(s.choice, s.clients)
		source := pick(s.choice, s.sources)
		switch u := s.choice.Intn(12); {
		case u < 4:
			s.handOver(p, source)
		case u < 6 && s.mustNotRepeat(p):
			s.pass(convergePeriods)
			s.changeStates(p)
			s.pass(1)
		case u < 6:
			s.changeStates(p)
		case u < 7:
			s.robotState(source, protocol.RobotAway)
			s.moveSome()
			s.robotState(source, protocol.RobotUp)
		case u < 8:
			s.publish(source)
		case u < 9:
			s.pass(s.choice.Intn(convergePeriods))
		case !s.faults:
			p.detach()
		case u < 10:
			s.fault()
		default:
			for _, l := range s.cuts() {
				s.up(l)
			}
		}
		s.moveSome()
	}
	for _, p := range s.clients {
		if s.mustNotRepeat(p) {
			s.restartUnread(p, pick(s.choice, s.sources))
		}
	}
}

// mustNotRepeat reports whether a client's states must alternate although it reports no belief.
// They do not if it reads a subscription's first state and a move then restarts that subscription
// (see the overlay's known limits), so it changes subscriptions only at rest and in its last move.
func (s *schedule) mustNotRepeat(p *client) bool { return !s.faults && !p.current() }

// restartUnread subscribes over both connections of a move, which starts the subscription twice.
// The client reads the states of both starts at a third edge.
func (s *schedule) restartUnread(p *client, source int) {
	s.publish(source)
	s.pass(convergePeriods)
	if !p.connected() {
		return
	}
	first := p.at
	second := s.choice.Intn(len(s.brokers))
	// After an outage, the next edge cannot know whether it has ended a state of the first start.
	lastOutage := s.robots[source].gone
	hadOutage := lastOutage > 0 && uint64(s.departed[lastOutage-1]) >= p.birth().Revision
	neverInDoubt := !s.corrects[p] && !s.limited && !hadOutage
	p.move(second)
	p.subscribe("restarted", pick(s.choice, []int{1, 5, 7}), protocol.KeepAll, protocol.TriggerChange)
	p.detach()
	given := s.stats().Given
	for s.stats().Given == given && s.move() {
		s.prime()
	}
	for range s.choice.Intn(10) {
		s.move()
	}
	p.attach(s.choice.Intn(len(s.brokers)))
	s.pass(2)
	threeEdges := first != second && p.at != first && p.at != second
	if neverInDoubt && threeEdges {
		s.marks["restarted without doubt"]++
	}
	if neverInDoubt && threeEdges && p.belief.repeats[[2]string{"restarted", robotName(source)}] > 0 {
		failf("%s gets a state twice, although no earlier edge has delivered it", p.name)
	}
}

// missFirstStates keeps a client absent, so that its first states may fall into a gap.
func (s *schedule) missFirstStates(p *client) {
	source := pick(s.choice, s.sources)
	s.pass(1)
	p.detach()
	s.publish(source)
	s.pass(2)
	p.attach(p.at)
	s.settle()
	s.handOver(p, source)
}

// moveSome delivers nothing, a little or most of what is in flight.
func (s *schedule) moveSome() {
	for range s.choice.Intn(pick(s.choice, []int{1, 10, 100})) {
		s.move()
	}
}

// changeStates creates, updates or recreates a change subscription.
func (s *schedule) changeStates(p *client) {
	if !p.connected() {
		return
	}
	id := pick(s.choice, []string{"a", "b"})
	every := pick(s.choice, []int{1, 1, 2, 3})
	if p.subs[id] != nil && s.choice.Intn(3) == 0 {
		p.update(id, every)
		return
	}
	if p.subs[id] != nil {
		p.unsubscribe(id)
	}
	if p.connected() {
		p.subscribe(id, every, protocol.KeepAll, protocol.TriggerChange)
	}
}

// handOver moves a client, whose old connection delivers more than its hello reports.
func (s *schedule) handOver(p *client, source int) {
	to := s.choice.Intn(len(s.brokers))
	if !p.connected() || p.anonymous {
		p.detach()
		p.attach(to)
		return
	}
	cutOff := s.faults && s.choice.Intn(2) == 0
	if cutOff {
		s.cutLinksOf(pick(s.choice, []int{to, to, p.at, source}))
	}
	p.move(to)
	if s.choice.Intn(3) == 0 && !s.mustNotRepeat(p) {
		s.changeStates(p)
	}
	for range s.choice.Intn(3) {
		s.publish(source)
		s.delayWelcome(p)
	}
	if cutOff && s.choice.Intn(2) == 0 {
		s.outOfReach()
		s.healAndCheck(p)
	} else if cutOff {
		s.pass(s.choice.Intn(convergePeriods))
	}
}

// healAndCheck restores all links and checks a client's states before a reading changes them.
func (s *schedule) healAndCheck(p *client) {
	if len(s.held) > 0 {
		return
	}
	for _, l := range s.cuts() {
		s.up(l)
	}
	s.checkStates(p, "after a handover")
}

// checkStates checks a client's states, also if it reports no belief.
func (s *schedule) checkStates(p *client, when string) {
	s.converges(when)
	if !p.connected() || p.doubted || !p.judgesStates() {
		return
	}
	if wrong := s.misbelieves(p); wrong != "" {
		failf("%s, %s %s", when, p.name, wrong)
	}
}

func (s *schedule) cutLinksOf(broker int) {
	for _, l := range s.links {
		if (l.a == broker || l.b == broker) && !s.cut[l] {
			s.down(l)
		}
	}
}

// delayWelcome lets links deliver, and a moving client read only its old connection.
func (s *schedule) delayWelcome(p *client) {
	for range s.choice.Intn(30) {
		if links := s.busy(); len(links) > 0 {
			s.deliver(pick(s.choice, links))
		}
		p.readOldConnection()
	}
}

// readOldConnection has a moving client take what waits on its old connection.
func (p *client) readOldConnection() {
	for p.next != nil && len(p.queue) > 0 {
		m := p.queue[0]
		p.queue = p.queue[1:]
		p.take(m)
		p.c.marks["read during a handover"]++
	}
}
