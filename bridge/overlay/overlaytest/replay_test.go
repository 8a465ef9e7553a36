package overlaytest

import (
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
)

const untilUnreachable = "settle, period, period, period, period, period"

// withoutBelief starts a script whose client c reports no belief, like an older library.
func withoutBelief(t *testing.T, network string) (*script, *client) {
	s := &script{}
	s.play(t, "network "+network)
	p := s.client("c")
	p.reports = false
	return s, p
}

func wantState(t *testing.T, p *client, want bool) {
	t.Helper()
	if got, has := p.belief.states["a"]["rb1"]; !has || got.State != want {
		t.Fatalf("the client has a state: %v, and it is %v; want %v", has, got.State, want)
	}
}

// TestReplayAfterCorrection: a client gets a true that its hello does not report, and then a
// false correction. It drops the replayed true, so another correction must follow.
func TestReplayAfterCorrection(t *testing.T) {
	for name, after := range map[string]string{
		"it stays":                   "",
		"it moves before the replay": "settle, roam c b1, ",
	} {
		t.Run(name, func(t *testing.T) {
			s, p := withoutBelief(t, "2 b1 every")
			s.play(t, "attach c b1, changes c a 2, settle, publish b1 1, settle, attach d b2, changes d a 1, settle")
			s.play(t, "move c b2, cut b1 b2, publish b1 1, take c")
			wantState(t, p, true)
			s.play(t, untilUnreachable)
			wantState(t, p, false)
			s.play(t, "heal b1 b2, "+after+"settle, period, period")
			wantState(t, p, true)
		})
	}
}

// TestReplayCutOff: an edge's table is older than what a returning client got elsewhere.
func TestReplayCutOff(t *testing.T) {
	s, p := withoutBelief(t, "2 b1 every")
	s.play(t, "attach c b2, changes c a 2, settle, publish b1 1, settle, cut b1 b2, roam c b1, settle, publish b1 1, settle")
	wantState(t, p, true)
	s.play(t, "roam c b2, "+untilUnreachable)
	wantState(t, p, false)
}

// TestReplayOfSuspectedState: an update holds back the false for an unreachable robot. The
// client still has an earlier false, so the true that follows is news.
func TestReplayOfSuspectedState(t *testing.T) {
	s, p := withoutBelief(t, "2 b1 every")
	s.play(t, "attach c b2, changes c a 3, settle, publish b1 1, settle, kill b2, attach c b2, settle")
	for i := 0; i < convergePeriods && !p.processed.away["rb1"]; i++ {
		s.play(t, "wait 1000, update c a "+[]string{"2", "1"}[i%2])
		s.step(1, &api.Tick{})
		s.play(t, "settle")
	}
	s.play(t, "heal b1 b2, settle, changes c other 1, carry b2 b1 1, publish b1 1, settle, period, period")
	wantState(t, p, true)
}

// TestStateWithoutSource: a client knows a robot only from the correction after a gap. It moves
// to an edge that cannot learn of the robot.
func TestStateWithoutSource(t *testing.T) {
	for name, fault := range map[string]string{"unreachable": "cut b1 b2", "forgotten": "kill b1 lost, heal b1 b2"} {
		t.Run(name, func(t *testing.T) {
			s := &script{}
			s.play(t, "network 2 b1 inbox=1, robot b1 other up, attach c b1, changes c a 1, settle")
			s.play(t, "detach c, publish b1 1, read b1 other, attach c b1, settle, detach c, withdraw b1 rb1")
			p := s.client("c")
			wantState(t, p, true)
			s.appeared[0] = false
			s.play(t, fault+", attach c b2, "+untilUnreachable)
			wantState(t, p, false)
		})
	}
}

// TestReplayAfterWarning: the previous edge warns that the client may lack a first state.
// It has delivered nothing, so the state comes once.
func TestReplayAfterWarning(t *testing.T) {
	s, p := withoutBelief(t, "3 b1 every")
	s.play(t, "attach c b2, changes c a 1, settle, hear c, detach c, publish b1 1, settle")
	s.play(t, "cut b1 b2, attach c b3, unsubscribe c a, changes c a 1, detach c, attach c b2, settle, heal b1 b2, settle, period, publish b1 1, settle, period")
	if told := strings.Count(strings.Join(p.heard, "\n"), "a=true"); told != 1 {
		t.Errorf("the state came %d times: %q", told, p.heard)
	}
}

// TestReplacedStateWarns: a client replaces a change subscription while the source is unreachable.
// Only one with a belief is sure to get a first state, so the other gets a warning.
func TestReplacedStateWarns(t *testing.T) {
	for _, hasBelief := range []bool{false, true} {
		s, p := withoutBelief(t, "2 b1 every")
		p.reports = hasBelief
		s.play(t, "attach c b2, changes c a 1, settle, publish b1 1, settle")
		s.play(t, "cut b1 b2, unsubscribe c a, changes c a 1, settle, period, period")
		isWarned := strings.Contains(strings.Join(p.heard, "\n"), "a: b1 has not received the subscription yet")
		if isWarned == hasBelief {
			t.Errorf("with a belief: %t, warned: %t; the client heard %q", hasBelief, isWarned, p.heard)
		}
	}
}

// TestReplacedStateAtRestartedEdge: a client replaces a change subscription at an edge that has its key
// only from the store, and moves before the source learns of it. It still gets a first state.
func TestReplacedStateAtRestartedEdge(t *testing.T) {
	s, p := withoutBelief(t, "3 b3 every")
	s.play(t, "attach c b1, changes c a 1, settle, publish b3 1, settle, detach c, kill b1")
	s.play(t, "attach c b1, unsubscribe c a, changes c a 1, hear c, roam c b3, heal b1 b2, settle, publish b3 1, settle, period")
	if told := strings.Count(strings.Join(p.heard, "\n"), "a=true"); told != 1 {
		t.Errorf("the state came %d times: %q", told, p.heard)
	}
}

// TestRestartedStateEndsWithOutage: a client reads a first state over its old connection, and
// its move restarts the subscription. The robot goes away before the source has a new state.
func TestRestartedStateEndsWithOutage(t *testing.T) {
	t.Run("with roster versions", func(t *testing.T) { restartBeforeOutage(t, true) })
	t.Run("without", func(t *testing.T) { restartBeforeOutage(t, false) })
}

func restartBeforeOutage(t *testing.T, lists bool) {
	s, p := withoutBelief(t, "2 b1 every")
	p.lists = lists
	s.play(t, "period, attach c b1, changes c other 1, settle, move c b2, changes c a 1")
	s.seeAll()
	s.play(t, "publish b1 1, take c, settle")
	wantState(t, p, true)
	s.play(t, "robot b1 rb1 away, carry b1 b2 1")
	for lists && !p.processed.away["rb1"] && p.due() {
		p.process()
	}
	wantState(t, p, true)
	s.play(t, "roam c b2, settle, period") // this loses the correction
	wantState(t, p, false)
}

// TestReplayAfterSnapshot: an edge has a true, and has passed over the false that followed it.
// Its replay reaches the next edge after the source's snapshot.
func TestReplayAfterSnapshot(t *testing.T) {
	s := &script{}
	s.play(t, "network 3 b1 every, attach c b3, changes c a 1, settle, cut b1 b2, publish b1 1")
	s.play(t, "unsubscribe c a, changes c a 3, detach c, settle, kill b1, heal b1 b2, settle, period, period")
	s.play(t, "hold b3, attach c b2, settle, release b3, settle, period, period")
	wantState(t, s.client("c"), false)
}
