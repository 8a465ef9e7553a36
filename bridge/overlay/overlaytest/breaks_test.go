package overlaytest

import (
	"slices"
	"testing"

	"callboard/subscribe/protocol"
)

// runBreaks is the body of a Breaks schedule. A client's first connections to an edge break with
// messages unread. Later a robot has an outage while the client is absent.
func (s *schedule) runBreaks() {
	s.settle()
	p := s.clients[0]
	source := pick(s.choice, s.sources)
	p.attach(s.choice.Intn(len(s.brokers)))
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerEvery)
	edge := pick(s.choice, []int{source, s.choice.Intn(len(s.brokers))})
	for range 2 + s.choice.Intn(2) {
		s.roam(p, edge)
		s.delayWelcome(p) // only links deliver, because the client is not moving
		for len(s.brokers[edge].installs) > 0 {
			s.see(s.brokers[edge])
		}
	}
	s.pass(2) // see hasHad
	s.publish(source)
	s.pass(1)
	p.detach()
	s.robotState(source, protocol.RobotAway)
	s.robotState(source, protocol.RobotUp)
	s.pass(1)
	p.attach(s.choice.Intn(len(s.brokers)))
}

// A connection breaks before the client reads its first version of a source. The edge must send
// it again, or the next edge takes the client for new and leaves out an outage.
func TestFirstVersionIsSentAgain(t *testing.T) {
	s := &script{}
	s.play(t, "network 2 b1, cut b1 b2, settle, attach c b2, subscribe c a 1, settle, roam c b1")
	s.seeAll() // the edge confirms the subscription, and sends the version
	s.play(t, "roam c b1, heal b1 b2, settle")
	s.play(t, "publish b1 1, settle, detach c, robot b1 rb1 away, robot b1 rb1 up, settle, hear c, attach c b2, settle, period")
	if heard := s.client("c").heard; !slices.Contains(heard, "rb1 of b1 is away") {
		t.Errorf("the client got %q, want the outage\n%s", heard, &s.out)
	}
}
