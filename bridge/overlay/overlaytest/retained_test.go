package overlaytest

import (
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// runRetained is the body of a Retained schedule. A client returns to a broker whose robot has
// appeared meanwhile. The subscribe of its previous edge may start the key there, and have a match.
func (s *schedule) runRetained() {
	p := s.clients[0]
	source := pick(s.choice, s.sources)
	if s.appeared[source] {
		s.appear(source) // it leaves
	}
	s.pass(1)
	p.attach(source)
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerChange)
	s.pass(1)
	s.roam(p, s.choice.Intn(len(s.brokers)))
	s.pass(1)
	s.appear(source)
	s.settleUntilSubscribe(source)
	s.roam(p, source)
	s.carryToward(source)
	s.publish(source)
	s.checkStates(p, "after a return")
}

// settleUntilSubscribe runs for up to two periods, until a subscribe at a source is in flight.
func (s *schedule) settleUntilSubscribe(source int) {
	subscribes := func(m api.Message) bool {
		sub, is := m.(*api.SubscribeMessage)
		return is && sub.Key.Source == brokerName(source)
	}
	sent := false
	s.sent = func(w *way) { sent = sent || slices.ContainsFunc(w.queue[len(w.queue)-1].messages, subscribes) }
	for periods := 0; !sent && periods <= 2; {
		if !s.move() {
			s.period()
			periods++
		}
	}
	s.sent = nil
}

// A client returns to a broker whose robot has appeared meanwhile. Its earlier edge's subscribe
// arrives there before the registry's answer, and has a match. No further reading follows.
func TestAdoptedKeySendsWhatItRetained(t *testing.T) {
	s := &script{}
	s.play(t, "network 2 registry=b2, attach c b1, changes c a 1, settle, roam c b2, settle, period")
	s.appeared[0] = true
	s.advertise(0)
	s.play(t, "carry b1 b2 1, roam c b1, carry b2 b1 1, publish b1 1, settle, period, period")
	wantState(t, s.client("c"), true)
}
