package overlaytest

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// The kinds in this file concentrate on races that uniform schedules reach about once in 100,000 runs.

// shuffledRing links n brokers in a ring. With shuffled IDs, opposite brokers often break the
// tie between their two paths differently, so that an answer does not retrace its question.
func shuffledRing(choice Choice, n int) (links []link) {
	var order []int
	for i := range n {
		order = slices.Insert(order, choice.Intn(i+1), i)
	}
	for i := range n {
		links = append(links, linkOf(order[i], order[(i+1)%n]))
	}
	return links
}

// advance delivers fewer than limit of the messages in flight.
func (s *schedule) advance(limit int) {
	for range s.choice.Intn(limit) {
		s.move()
	}
}

// raceFirstReadings moves clients far from each source just before its first reading.
func (s *schedule) raceFirstReadings() {
	s.settle()
	for _, p := range s.clients {
		p.attach(s.choice.Intn(len(s.brokers)))
		p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerChange)
	}
	for _, source := range s.sources {
		s.settle()
		farthest := source
		for i := range s.brokers {
			if len(s.path(i, source)) > len(s.path(farthest, source)) {
				farthest = i
			}
		}
		for _, p := range s.clients {
			p.detach()
			p.attach(farthest)
		}
		s.publishAfterRecall(source)
		s.marks["first readings raced"]++
	}
	s.settle()
	for _, p := range s.clients {
		p.detach()
	}
}

// publishAfterRecall makes a reading as soon as a source has sent a snapshot.
func (s *schedule) publishAfterRecall(source int) {
	answered := false
	s.sent = func(w *way) {
		answered = answered || w.from == source && slices.ContainsFunc(w.queue[len(w.queue)-1].messages, isSnapshot)
	}
	for !answered && s.move() {
	}
	s.sent = nil
	s.publish(source)
}

func isSnapshot(m api.Message) bool {
	routed, is := m.(*api.RoutedMessage)
	if is {
		_, is = routed.Body.(*api.Recalled)
	}
	return is
}

// raceRestores restarts one source repeatedly, mostly from a recent copy of its store, while
// clients move and the network has not yet recovered from the previous restart.
func (s *schedule) raceRestores() {
	s.settle()
	for _, p := range s.clients {
		p.attach(pick(s.choice, []int{s.older, s.choice.Intn(len(s.brokers))}))
		p.subscribe("a", 1+s.choice.Intn(3), protocol.KeepAll, protocol.TriggerChange)
		s.subscribeAny(p)
	}
	s.settle()
	for range 12 {
		s.publish(s.older)
		s.advance(20)
	}
	if !s.allCurrent() && s.choice.Intn(2) == 0 {
		s.loseFirstRenewal()
	}
	for range 10 + s.choice.Intn(40) {
		switch s.choice.Intn(12) {
		case 0, 1, 9:
			if s.allCurrent() || !s.wasBack { // see fault
				s.crash(s.older)
			}
		case 2, 3:
			s.act(pick(s.choice, s.clients))
		case 4, 5:
			for range s.choice.Intn(12) {
				s.publish(s.older)
			}
		case 6:
			s.period()
		case 7:
			s.down(pick(s.choice, s.links))
		case 8:
			s.fault()
		default:
			s.heal()
		}
		s.advance(pick(s.choice, []int{2, 20, 200}))
	}
}

// loseFirstRenewal restarts the source and cuts it off while a renewal is in flight. The edge
// renews again in the next period, so the source hears its other messages first.
func (s *schedule) loseFirstRenewal() {
	s.crash(s.older)
	s.cutAround(s.older)
	for range 24 {
		s.publish(s.older)
	}
	for _, p := range s.clients {
		if !p.connected() {
			p.attach(s.choice.Intn(len(s.brokers)))
		}
	}
	s.settle()
	before := s.stats().Renewals
	s.heal()
	for s.stats().Renewals == before && s.move() {
	}
	s.cutAround(s.older)
	s.settle()
	for range s.choice.Intn(6) {
		s.period()
		s.settle()
	}
	s.heal()
	s.advance(400)
}

func (s *schedule) cutAround(broker int) {
	for _, l := range s.links {
		if l.a == broker || l.b == broker {
			s.down(l)
		}
	}
}

func (s *schedule) heal() {
	for _, l := range s.cuts() {
		s.up(l)
	}
}
