package overlaytest

import "callboard/subscribe/protocol"

// runReturns is the body of a Returns schedule. A client meets an edge whose knowledge of its
// states is out of date. Each episode is checked before a reading can hide a wrong belief.
func (s *schedule) runReturns() {
	episodes := []func(p *client, source int){s.returnToCutOffEdge, s.updateWhileCutOff, s.replayWithHoles, s.restartBeforeOutage}
	s.settle()
	if s.kind == OldStore {
		rollbacks := []func(p *client, source int){s.returnWithAnotherKey, s.returnAfterRollbacks, s.returnWithUnusedKey}
		pick(s.choice, rollbacks)(s.clients[0], s.older)
		return
	}
	for _, p := range s.clients {
		p.attach(s.choice.Intn(len(s.brokers)))
		p.subscribe("a", 1+s.choice.Intn(2), protocol.KeepAll, protocol.TriggerChange)
	}
	s.pass(1)
	p := s.clients[0]
	source := pick(s.choice, s.sources)
	pick(s.choice, episodes)(p, source)
	s.healAndCheck(p)
}

func (s *schedule) roam(p *client, to int) {
	p.detach()
	p.attach(to)
}

// returnToCutOffEdge changes a state that the client's first edge does not hear of.
func (s *schedule) returnToCutOffEdge(p *client, source int) {
	first := p.at
	s.publish(source)
	s.pass(1)
	s.cutLinksOf(first)
	s.roam(p, source)
	s.settle()
	s.publish(source)
	s.settle()
	s.roam(p, first)
	s.checkStates(p, "after a return")
}

// updateWhileCutOff keeps an update pending while the edge finds the source unreachable.
func (s *schedule) updateWhileCutOff(p *client, source int) {
	edge := p.at
	s.publish(source)
	s.pass(1)
	s.crash(edge)
	s.cutLinksOf(edge)
	p.attach(edge)
	s.settle()
	for i := 0; i < convergePeriods && !p.processed.away[robotName(source)]; i++ {
		s.now += second
		p.update("a", []int{3, 1}[i%2])
		s.tickAll()
		s.settle()
	}
	s.heal()
	s.settle()
	p.subscribe("b", 1, protocol.KeepAll, protocol.TriggerChange)
	s.advance(10)
	s.publish(source)
}

// replayWithHoles leaves a true at an edge that passes over the false that follows it.
func (s *schedule) replayWithHoles(p *client, source int) {
	s.cutLinksOf(source)
	s.publish(source)
	p.unsubscribe("a")
	p.subscribe("a", 3, protocol.KeepAll, protocol.TriggerChange)
	p.detach()
	s.crash(source)
	s.heal()
	s.pass(2)
	p.attach(s.choice.Intn(len(s.brokers)))
}

// restartBeforeOutage subscribes during a move, and then has the robot go away.
func (s *schedule) restartBeforeOutage(p *client, source int) {
	p.move(s.choice.Intn(len(s.brokers)))
	p.subscribe("b", 1, protocol.KeepAll, protocol.TriggerChange)
	s.delayWelcome(p)
	for len(s.brokers[source].installs) > 0 {
		s.see(s.brokers[source])
	}
	s.publish(source)
	s.delayWelcome(p)
	s.moveSome()
	s.robotState(source, protocol.RobotAway)
	s.moveSome()
	if s.choice.Intn(2) == 0 {
		for !p.processed.away[robotName(source)] && s.move() {
		}
	}
	if s.choice.Intn(2) == 0 {
		s.roam(p, s.choice.Intn(len(s.brokers)))
	}
}

// returnWithAnotherKey has a client leave before it hears of its key. A rollback gives the source
// a new stamp, and the client brings a key of that stamp back while its first edge is cut off.
func (s *schedule) returnWithAnotherKey(p *client, source int) {
	first := s.choice.Intn(len(s.brokers))
	p.attach(first)
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerEvery)
	p.detach()
	local := s.addLocalClient(source)
	s.pass(1)
	s.cutLinksOf(first)
	backup := len(s.brokers[source].stored)
	s.publish(source)
	s.settle()
	s.restore(source, backup)
	s.heal()
	s.cutLinksOf(first)
	local.attach(source)
	s.pass(1)
	s.cutLinksOf(source)
	p.attach(s.choice.Intn(len(s.brokers)))
	p.subscribe("b", 1, protocol.KeepAll, protocol.TriggerEvery)
	s.pass(2)
	s.roam(p, first)
	for _, l := range s.cuts() {
		if l.a != source && l.b != source {
			s.up(l)
		}
	}
	s.settle()
	s.heal()
}

// returnAfterRollbacks brings a client back to an edge that still has a key which has ended
// elsewhere. Rollbacks undo that end, and then the edge's unsubscribe.
func (s *schedule) returnAfterRollbacks(p *client, source int) {
	p.lists = true
	p.reports = true // only cursors reveal several rollbacks
	first := s.choice.Intn(len(s.brokers))
	p.attach(first)
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerEvery)
	local := s.addLocalClient(source)
	s.pass(1)
	s.publish(source)
	s.pass(1)
	backup := len(s.brokers[source].stored)
	s.publish(source)
	s.settle()
	for _, visitor := range []*client{p, local} {
		s.restore(source, backup)
		s.roam(visitor, source)
		s.settle()
	}
	if s.choice.Intn(4) > 0 {
		backup = len(s.brokers[source].stored)
	}
	s.heal()
	s.roam(p, first)
	s.advance(pick(s.choice, []int{20, 2000}))
	s.restore(source, backup)
	s.heal()
	s.pass(convergePeriods)
}

// returnWithUnusedKey has a cut-off edge name a key with the source's new stamp, while the client's
// older key continues there.
func (s *schedule) returnWithUnusedKey(p *client, source int) {
	p.attach(s.choice.Intn(len(s.brokers)))
	s.settle()
	p.subscribe("a", 5, protocol.KeepAll, protocol.TriggerEvery)
	p.detach()
	local := s.addLocalClient(source)
	s.pass(1)
	backup := len(s.brokers[source].stored)
	s.publish(source)
	s.settle()
	s.restore(source, backup)
	local.attach(source)
	s.heal()
	s.pass(1)
	edge := s.choice.Intn(len(s.brokers))
	s.cutLinksOf(edge)
	for _, next := range []int{edge, edge, source} {
		s.roam(p, next)
		s.settle()
	}
	s.heal()
}

func (s *schedule) addLocalClient(source int) *client {
	local := newClient(s.cluster, "lab\x00local")
	local.lists = true
	local.reports = true
	s.clients = append(s.clients, local)
	local.attach(source)
	local.subscribe("a", 1, protocol.KeepAll, protocol.TriggerEvery)
	return local
}

// restore restarts a broker with what it had stored after that many steps. Its links stay down.
func (s *schedule) restore(broker, steps int) {
	s.kill(broker)
	s.goBack(broker, len(s.brokers[broker].stored)-steps)
}
