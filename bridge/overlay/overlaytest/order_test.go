package overlaytest

import (
	"slices"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// runDetours is the body of a Detours schedule. A client leaves its edge and returns before the
// edge has heard of that, or updates its subscription. Its robot then has a reading and goes away.
func (s *schedule) runDetours() {
	s.settle()
	p := s.clients[0]
	source := pick(s.choice, s.sources)
	home := s.choice.Intn(len(s.brokers))
	p.told = func(m *api.Notify) {
		// Corrections are not ordered with events, but only a gap or a move gives a reason for one.
		mayFollow := m.Source == protocol.Corrections && (s.limited || p.attachment > 1)
		if p.processed.away[m.Reading.Robot] && !mayFollow {
			failf("%s: %s #%d comes while its robot is away", p.name, m.Source, m.Seq)
		}
	}
	defer func() { p.told = nil }()
	p.attach(home)
	p.subscribe("a", 1, protocol.KeepAll, pick(s.choice, []string{protocol.TriggerChange, protocol.TriggerEvery}))
	for range 1 + s.choice.Intn(3) {
		s.pass(1)
		if s.choice.Intn(3) == 0 {
			s.publish(source)
			for range 1 + s.choice.Intn(2) { // after the first update, only the source has the state
				s.settle()
				p.update("a", 1+s.choice.Intn(3))
			}
			s.advance(4)
		} else {
			s.detour(p, source)
			s.publish(source)
		}
		s.robotState(source, protocol.RobotAway)
		s.settle()
		s.robotState(source, protocol.RobotUp)
	}
}

// detour takes a client to another edge and back. Only messages toward the source travel meanwhile.
func (s *schedule) detour(p *client, source int) {
	home := p.at
	other := pick(s.choice, []int{source, s.choice.Intn(len(s.brokers))})
	s.roam(p, other)
	s.carryToward(source)
	s.roam(p, home)
	s.carryToward(source)
	s.advance(pick(s.choice, []int{1, 6}))
}

// carryToward delivers all messages on the links that lead to a broker.
func (s *schedule) carryToward(broker int) {
	for {
		s.seeAll()
		toward := slices.DeleteFunc(s.busy(), func(w *way) bool {
			return len(s.path(w.to, broker)) >= len(s.path(w.from, broker))
		})
		if len(toward) == 0 {
			return
		}
		s.deliver(pick(s.choice, toward))
	}
}

// wantAwayLast checks that a client has had a notification, and then its robot's away.
func wantAwayLast(t *testing.T, p *client, notification string) {
	t.Helper()
	at := slices.IndexFunc(p.heard, func(line string) bool { return strings.Contains(line, notification) })
	if at < 0 || slices.Index(p.heard, "rb1 of b1 is away") < at {
		t.Errorf("the client got %q, want %q and then the away", p.heard, notification)
	}
}

// A client returns to an edge that has yet to learn that its route was diverted. The edge has its
// snapshot before a reading, and gets that reading after the event that followed it.
func TestAwayWaitsForADivertedRoute(t *testing.T) {
	s := &script{}
	s.play(t, "network 2 b1, attach c b2, changes c a 1, settle, hear c, roam c b1")
	s.seeAll()
	s.play(t, "roam c b2, carry b2 b1 1, publish b1 1, robot b1 rb1 away, settle")
	wantAwayLast(t, s.client("c"), "a=true")
}

// A robot goes away while the matcher installs an update. The false for its state from before the
// update must not wait for that.
func TestFalsePrecedesAwayDuringAnUpdate(t *testing.T) {
	s := &script{}
	s.play(t, "network 1 b1, attach c b1, changes c a 1, settle, publish b1 1, settle, hear c")
	s.play(t, "update c a 3, robot b1 rb1 away, settle")
	wantAwayLast(t, s.client("c"), "a=false")
}
