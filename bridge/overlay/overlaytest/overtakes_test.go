package overlaytest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// runOvertakes is the body of an Overtakes schedule. A source restarts several times, while one
// of the edge's links is slow. Its newer messages then overtake older ones on another route.
func (s *schedule) runOvertakes() {
	s.settle()
	p := s.clients[0]
	source := pick(s.choice, s.sources)
	edge := (source + 1 + s.choice.Intn(len(s.brokers)-1)) % len(s.brokers)
	p.attach(edge)
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerChange)
	s.pass(1)
	inbound := slices.DeleteFunc(slices.Clone(s.ways), func(w *way) bool { return w.to != edge })
	slow := pick(s.choice, inbound)
	s.checkRosterGrows(edge, source)
	defer func() { s.sent = nil }()
	for range 2 + s.choice.Intn(3) {
		s.heal()
		s.crash(source)
		s.settleBehind(slow)
		if s.choice.Intn(2) == 0 {
			s.publish(source)
			s.settleBehind(slow)
		}
	}
	s.healAndCheck(p)
}

// checkRosterGrows fails from now on if an edge asks a source from a lower version than before.
// The edge has then returned to an outdated roster, unless it has restarted.
func (c *cluster) checkRosterGrows(edge, source int) {
	newest := uint64(0)
	allHops := 0 // a message with fewer left has come back through a routing loop
	c.sent = func(w *way) {
		for _, m := range w.queue[len(w.queue)-1].messages {
			routed, is := m.(*api.RoutedMessage)
			if !is || w.from != edge || routed.From != brokerName(edge) || routed.To != brokerName(source) {
				continue
			}
			allHops = max(allHops, routed.Hops)
			if watch, is := routed.Body.(*api.Watch); is && watch.Of == "" && routed.Hops == allHops {
				if watch.Version < newest {
					failf("%s returns from version %d of a roster to %d", routed.From, newest, watch.Version)
				}
				newest = watch.Version
			}
		}
	}
}

// settleBehind delivers all messages between brokers, except those on one slow way.
func (c *cluster) settleBehind(slow *way) {
	for {
		c.seeAll()
		next := slices.IndexFunc(c.busy(), func(w *way) bool { return w != slow })
		if next < 0 {
			return
		}
		c.deliver(c.busy()[next])
	}
}

// wantOneOutage fails unless the client's only event of rb1 is an away.
func (s *script) wantOneOutage(t *testing.T) {
	t.Helper()
	events := slices.DeleteFunc(s.client("c").heard, func(line string) bool { return !strings.HasPrefix(line, "rb1 of") })
	if !slices.Equal(events, []string{"rb1 of b1 is away"}) {
		t.Errorf("the client got %q, want one away", events)
	}
}

// A source restarts twice. Its first roster takes a slow route, and arrives after the second.
func TestOvertakenRosterIsIgnored(t *testing.T) {
	s := &script{}
	s.play(t, "network 3 b1 +b1-b3, cut b1 b3, settle, attach c b3, changes c a 1, settle, period")
	slow := s.between[[2]int{1, 2}]
	s.checkRosterGrows(2, 0)
	s.play(t, "hear c, kill b1, heal b1 b2, robot b1 rb1 up, publish b1 1, wait 1000")
	s.settleBehind(slow)
	s.step(2, &api.Tick{})
	s.settleBehind(slow)
	s.play(t, "kill b1, robot b1 rb1 away, heal b1 b3")
	s.settleBehind(slow)
	s.play(t, "settle, period")
	s.wantOneOutage(t)
}

// A source with many robots delays its bulletin. A client that arrives makes the edge ask for the newer roster.
func TestOvertakenBulletinIsIgnored(t *testing.T) {
	s := &script{}
	s.play(t, "network 2 b1 every, attach c b2, changes c a 1, attach d b1, changes d a 1, settle")
	for i := range 70 {
		s.play(t, fmt.Sprintf("robot b1 r%d up", i))
	}
	s.play(t, "period, period, hear c, wait 900, robot b1 r0 away, robot b1 rb1 away, settle, roam d b2, settle, wait 100")
	s.step(1, &api.Tick{})
	s.play(t, "settle, period")
	s.wantOneOutage(t)
}

// A source's version decreases when it restarts with its clock set back. That roster is not outdated.
func TestRosterOfAClockThatWasSetBack(t *testing.T) {
	for _, network := range []string{"network 2 b1", "network 2 b1 every"} {
		s := &script{}
		s.play(t, network+", attach c b2, changes c a 1, settle, period")
		now := s.now
		s.play(t, "wait 100000, robot b1 other up")
		s.now = now
		s.play(t, "settle, period, kill b1, robot b1 rb1 away, heal b1 b2, settle, period, period, period")
		if !s.client("c").processed.away["rb1"] {
			t.Errorf("%s: the robot is not away\n%s", network, &s.out)
		}
	}
}
