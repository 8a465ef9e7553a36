package overlaytest

import (
	"strings"
	"testing"

	"callboard/subscribe/protocol"
)

// runUnread is the body of an Unread schedule. A state becomes true while its client reads nothing.
// Updates, outages, restarts and moves follow, but hardly a reading that would hide a wrong belief.
func (s *schedule) runUnread() {
	s.settle()
	p := s.clients[0]
	source := pick(s.choice, s.sources)
	anywhere := func() int { return pick(s.choice, []int{source, p.at, s.choice.Intn(len(s.brokers))}) }
	p.attach(anywhere())
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerChange)
	s.flowUnread()
	s.publish(source)
	if s.choice.Intn(2) == 0 {
		s.outliveState(p, source)
	}
	for range s.choice.Intn(14) {
		switch s.choice.Intn(16) {
		case 0, 1, 2, 3:
			s.roam(p, anywhere())
		case 4, 5, 6:
			if p.connected() {
				p.update("a", 1+s.choice.Intn(3))
			}
		case 7, 8:
			s.crash(source)
		case 9:
			s.crash(p.at)
		case 10:
			s.cutLinksOf(anywhere())
		case 11:
			s.heal()
		case 12:
			s.period()
		case 13:
			s.robotState(source, protocol.RobotAway)
			s.robotState(source, protocol.RobotUp)
		case 14:
			s.publish(source)
		default:
			s.moveSome()
		}
		s.flowUnread()
	}
	s.heal()
	if !p.connected() || s.choice.Intn(2) == 0 {
		s.roam(p, anywhere())
	}
	s.healAndCheck(p)
}

// outliveState restarts a source before an update has had a result, which ends the state from
// before the update. The client's next edge may restart too.
func (s *schedule) outliveState(p *client, source int) {
	p.update("a", 3)
	s.flowUnread()
	p.detach()
	s.crash(source)
	edge := s.choice.Intn(len(s.brokers))
	if s.choice.Intn(2) == 0 {
		s.cutLinksOf(edge)
		p.attach(edge)
		s.crash(edge)
	}
	p.attach(edge)
}

// flowUnread lets brokers do nothing, a little or all of their work, while no client reads.
func (s *schedule) flowUnread() {
	for range pick(s.choice, []int{0, s.choice.Intn(10), 200}) {
		s.seeAll()
		links := s.busy()
		if len(links) == 0 {
			return
		}
		s.deliver(pick(s.choice, links))
	}
}

// outlivedState returns a script in which b1 restarts with a true in c's backlog, and no result
// of the update that followed.
func outlivedState(t *testing.T, network string) *script {
	s := &script{}
	s.play(t, network+", attach c b1, changes c a 1")
	s.seeAll()
	s.play(t, "publish b1 1, update c a 3")
	s.seeAll()
	s.play(t, "detach c, kill b1")
	return s
}

// An edge that has restarted does not know where its client has been, so it must ask a new source
// for its states.
func TestRestartedEdgeAsksANewSourceForStates(t *testing.T) {
	s := outlivedState(t, "network 2 b1")
	s.play(t, "attach c b2, kill b2, attach c b2, heal b1 b2, settle, period, period")
	if s.marks["snapshot hops"] == 0 { // a source of 20cc19f6 has no former states, and gives no false
		t.Errorf("the edge did not ask for a snapshot\n%s", &s.out)
	}
	wantState(t, s.client("c"), false)
}

// A replay that a snapshot has overtaken must not bring back a state that the source no longer has.
func TestReplayAfterSnapshotRevivesNoState(t *testing.T) {
	s := outlivedState(t, "network 3 b1 +b1-b3 every")
	s.play(t, "heal b1 b2, settle, attach c b3, heal b1 b3, settle, period, period")
	wantState(t, s.client("c"), false)
}

// A client without a belief keeps a true through an update, and is absent during the outage that
// ends it. A broker without neighbours must correct that too.
func TestOutageEndsAnUpdatedStateAtASingleBroker(t *testing.T) {
	s, p := withoutBelief(t, "1 b1")
	s.play(t, "period, attach c b1, changes c a 1, settle, publish b1 1, settle, update c a 3, detach c")
	wantState(t, p, true)
	s.play(t, "kill b1, attach c b1, settle, period")
	wantState(t, p, false)
}

// The source keeps a true through updates and restarts only until the subscription has a result or ends.
func TestFormerStateEndsOnce(t *testing.T) {
	for name, c := range map[string]struct {
		between string
		falses  int
	}{
		"another update":   {"update c a 5", 1},
		"a restart before": {"detach c, kill b1, attach c b1", 1},
		"a false result":   {"publish b1 1", 1},
		"unsubscribed":     {"unsubscribe c a, changes c a 3", 0},
	} {
		t.Run(name, func(t *testing.T) {
			s, p := withoutBelief(t, "1 b1")
			s.play(t, "period, attach c b1, changes c a 1, settle, publish b1 1, settle, hear c, update c a 3")
			s.play(t, c.between)
			s.seeAll()
			s.play(t, "detach c, kill b1, attach c b1, settle, period")
			if got := strings.Count(strings.Join(p.heard, "\n"), "a=false"); got != c.falses {
				t.Errorf("the client got %q, want %d false", p.heard, c.falses)
			}
		})
	}
}
