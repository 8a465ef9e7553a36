package overlaytest

import (
	"testing"

	"callboard/subscribe/protocol"
)

// runOverlaps is the body of an Overlaps schedule. A client moves just before the first state of
// an update. Its old edge may leave that state out of a notification that it sends for another subscription.
func (s *schedule) runOverlaps() {
	s.settle()
	p := s.clients[0]
	source := pick(s.choice, s.sources)
	p.attach(s.choice.Intn(len(s.brokers)))
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerEvery)
	p.subscribe("b", 2, pick(s.choice, []string{protocol.KeepAll, protocol.KeepLatest}), protocol.TriggerChange)
	s.pass(1)
	for range 1 + s.choice.Intn(3) {
		s.publish(source) // these states take the place of the update's repeat
	}
	p.update("b", pick(s.choice, []int{1, 1, 3}))
	s.settle()
	next := s.choice.Intn(len(s.brokers))
	s.cutLinksOf(next)
	p.move(next)
	for range 1 + s.choice.Intn(2) {
		s.publish(source)
		s.flowUnread()
		p.readOldConnection()
	}
	s.pass(pick(s.choice, []int{0, 2, convergePeriods}))
	s.healAndCheck(p)
}

// The old connection delivers a notification without its state, which was no news there. The new
// broker corrects that state, and repeats the notification with it. The client drops the duplicate,
// so it must report its belief again.
func TestDuplicateWithAStateRepeatsTheHello(t *testing.T) {
	s := &script{}
	s.play(t, "network 3 b1 every, attach c b2, subscribe c a 1, changes c b 2, settle")
	p := s.client("c")
	s.play(t, "publish b1 2, update c b 1, settle, cut b2 b3")
	p.move(s.broker("b3"))
	s.play(t, "publish b1 1, carry b1 b2 1")
	p.readOldConnection()
	s.play(t, "settle, period, period, period, period, period")
	if p.belief.states["b"]["rb1"].State {
		t.Fatalf("the state is true although b1 is unreachable\n%s", &s.out)
	}
	s.play(t, "heal b2 b3, settle, period, period")
	if !p.belief.states["b"]["rb1"].State {
		t.Errorf("the state stays false\n%s", &s.out)
	}
}
