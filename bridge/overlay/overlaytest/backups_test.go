package overlaytest

import "callboard/subscribe/protocol"

// runBackups is the body of a Backups schedule. While a client is absent, a broker restarts from a
// store that is older than a subscription or a robot.
func (s *schedule) runBackups() {
	s.settle()
	p := s.clients[0]
	p.attach(s.choice.Intn(len(s.brokers)))
	episodes := []func(p *client, source int){s.restoreEdgeBeforeSubscription, s.restoreSourceBeforeRobot}
	pick(s.choice, episodes)(p, s.older)
	s.checkStates(p, "after a restore")
}

// restoreEdgeBeforeSubscription restores the client's edge from before its second subscription.
// The edge's first renewal may be lost.
func (s *schedule) restoreEdgeBeforeSubscription(p *client, source int) {
	edge := p.at
	p.subscribe("a", 1000, protocol.KeepAll, protocol.TriggerEvery)
	s.pass(1)
	backup := len(s.brokers[edge].stored)
	p.subscribe("b", 1, protocol.KeepAll, protocol.TriggerEvery)
	s.settle()
	p.detach()
	s.publish(source)
	s.settle()
	s.restore(edge, backup)
	s.heal()
	s.advance(20)
	s.tickAll()
	s.cutLinksOf(edge)
	s.period()
	s.heal()
	s.pass(2)
	s.publish(source)
	s.settle()
	p.attach(edge)
}

// restoreSourceBeforeRobot leaves readings at the client's edge whose robot the source has forgotten.
func (s *schedule) restoreSourceBeforeRobot(p *client, source int) {
	edge := p.at
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerEvery)
	s.pass(1)
	if s.appeared[source] {
		s.appear(source) // it leaves
	}
	s.pass(1)
	p.detach()
	backup := len(s.brokers[source].stored)
	s.appear(source)
	s.settle()
	s.publish(source)
	s.settle()
	s.appear(source)
	s.advance(200)
	s.restore(source, backup)
	s.heal()
	s.pass(2)
	p.attach(edge)
}
