package overlaytest

import (
	"slices"
	"testing"

	"callboard/subscribe/protocol"
)

// runEdits is the body of an Edits schedule. A client changes a subscription so close to a move
// that its brokers disagree on whether it is new.
func (s *schedule) runEdits() {
	s.settle()
	p := s.clients[0]
	source := pick(s.choice, s.sources)
	episodes := []func(p *client, source int){s.updateBeforeLookup, s.replaceBeforeMove}
	pick(s.choice, episodes)(p, source)
	s.pass(1)
}

// updateBeforeLookup updates a subscription before the new edge has found a source with a backlog.
func (s *schedule) updateBeforeLookup(p *client, source int) {
	if s.appeared[source] {
		s.appear(source) // it leaves, so the client does not hear of this source
	}
	s.pass(1)
	p.attach(s.choice.Intn(len(s.brokers)))
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerEvery)
	s.pass(1)
	p.detach()
	s.appear(source)
	s.pass(2)
	for range 3 {
		s.publish(source)
	}
	s.robotState(source, protocol.RobotAway)
	s.robotState(source, protocol.RobotUp)
	s.settle()
	p.attach(s.choice.Intn(len(s.brokers)))
	for p.due() {
		p.process()
	}
	p.update("a", 1+s.choice.Intn(2))
}

// replaceBeforeMove ends a subscription and starts one with its id. The client moves before the source
// has heard of that, so it gets states of both.
func (s *schedule) replaceBeforeMove(p *client, source int) {
	p.attach(s.choice.Intn(len(s.brokers)))
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerChange)
	s.pass(1)
	p.unsubscribe("a")
	p.subscribe("a", 1+s.choice.Intn(2), pick(s.choice, []string{protocol.KeepAll, protocol.KeepLatest}), protocol.TriggerChange)
	for range 3 {
		s.publish(source)
		s.roam(p, s.choice.Intn(len(s.brokers)))
		s.advance(30)
	}
}

// TestUpdateBeforeLookup: a client updates its subscription before its new edge has found a source.
// That source's backlog must still precede its robot's outage.
func TestUpdateBeforeLookup(t *testing.T) {
	for _, every := range []string{"1", "2"} {
		s := &script{}
		s.play(t, "network 3 replay=1")
		s.calmRobots = true
		s.play(t, "attach d b3, subscribe d a 1, attach c b2, subscribe c a 1, settle, detach c")
		s.appeared[0] = true
		s.advertise(0)
		s.play(t, "settle, period, publish b1 4, robot b1 rb1 away, robot b1 rb1 up, settle")
		s.play(t, "hear c, attach c b3, take c, update c a "+every+", settle, period")
		heard := s.client("c").heard
		if last := slices.Index(heard, "b1 #4, reading 4, of a"); last < 0 || slices.Index(heard, "rb1 of b1 is away") < last {
			t.Errorf("the client got %q, want the outage after the readings", heard)
		}
	}
}

// TestReplacedBeforeMove: a move turns an unsubscribe and a subscribe into an update. The state
// repeats only for a client without a belief.
func TestReplacedBeforeMove(t *testing.T) {
	for reports, want := range map[bool]int{true: 0, false: 1} {
		s := &script{}
		s.play(t, "network 4 b1 every")
		s.calmRobots = true
		p := s.client("c")
		p.reports = reports
		s.play(t, "attach c b2, changes c a 2, settle, hold b2, publish b1 2, release b2, unsubscribe c a, changes c a 1, hold b2")
		s.play(t, "roam c b1, settle, detach c, publish b1 1, attach c b3, release b2, settle, period")
		wantState(t, p, true)
		if got := p.belief.repeats[[2]string{"a", "rb1"}]; got != want {
			t.Errorf("reports %t: the state was repeated %d times, want %d", reports, got, want)
		}
	}
}

// TestLateSubscribeDuringFetch: the first edge's subscribe reaches a broker that has just given up its
// route to a fetch. The replay must answer the fetch, and not follow the stale route.
func TestLateSubscribeDuringFetch(t *testing.T) {
	s := &script{}
	drain := func(from, to int) {
		for w := s.between[[2]int{from - 1, to - 1}]; w.busy(); {
			s.deliver(w)
		}
	}
	s.play(t, "network 5 b5 +b2-b4 +b3-b5 every, cut b3 b4, cut b4 b5, settle, attach c b1, subscribe c a 1, settle, subscribe c b 1, roam c b4")
	drain(4, 2)
	s.play(t, "detach c, publish b5 1")
	drain(5, 3)
	drain(3, 2)
	drain(2, 4)
	s.play(t, "attach c b3")
	drain(3, 2)
	drain(2, 1)
	drain(1, 2)
	drain(2, 4)
	drain(4, 2)
	s.play(t, "settle")
	if p := s.client("c"); p.nums[p.words()[0]] != 1 {
		t.Errorf("the client has %v, want the notification without a renewal", p.nums)
	}
}

// A broker restarts without a robot while a client is absent. The client gets the robot's
// waiting readings, so it must learn that the robot is away.
func TestBacklogOfAForgottenRobotEndsWithAway(t *testing.T) {
	var s backupScript
	s.play(t, "network 2 b1, attach c b2, subscribe c a 1, settle, detach c, backup")
	s.play(t, "robot b1 first up, robot b1 second up, settle, read b1 first, read b1 second, settle")
	s.play(t, "withdraw b1 first, withdraw b1 second, settle, restore, heal b1 b2, period, period")
	s.play(t, "attach c b2, settle, period, period")
	p := s.client("c")
	if s.marks["notified"] != 2 || !p.processed.away["first"] || !p.processed.away["second"] {
		t.Errorf("%d readings, and away are %v; want both robots\n%s", s.marks["notified"], p.processed.away, &s.out)
	}
}

// A client without a belief has had a correction, and a robot is away. Its edge then repeats the
// states of its next subscription. It asks the source first, and no registry.
func TestSubscribeAfterACorrectionTakesOneSnapshot(t *testing.T) {
	s := &script{}
	s.play(t, "network 3 b1 every")
	p := s.client("c")
	p.reports = false
	p.lists = false
	s.play(t, "attach c b3, changes c a 1, settle, publish b1 1, settle, cut b1 b2, period, period, period, period, period")
	s.play(t, "heal b1 b2, period, period, robot b1 absent away, settle, unsubscribe c a, settle")
	s.play(t, "roam c b2, settle, roam c b2, settle")
	before := s.messages().registry
	hops := s.marks["snapshot hops"]
	s.play(t, "changes c b 2, settle")
	hops = s.marks["snapshot hops"] - hops
	if beside := s.messages().registry - before; hops != 2 || beside != 2 {
		t.Errorf("%d messages beside the subscribe, %d of them for a snapshot; want 2 and 2\n%s", beside, hops, &s.out)
	}
}

// A client unsubscribes, and subscribes alike while it is disconnected. Its hello reaches the source
// before the unsubscribe does, so that counts as an update. Only a belief shows that it needs a state.
func TestReplacedWhileDisconnected(t *testing.T) {
	for _, reports := range []bool{true, false} {
		s := &script{}
		s.play(t, "network 2 b1 every")
		s.calmRobots = true
		s.changesHold = true
		p := s.client("c")
		p.reports = reports
		s.play(t, "attach c b2, changes c a 1, settle, publish b1 1, settle")
		s.play(t, "unsubscribe c a, detach c, changes c a 1, attach c b1, settle, period, publish b1 1, settle")
		if _, has := p.belief.states["a"]["rb1"]; has != reports {
			t.Errorf("reports %t: has a state: %t", reports, has)
		}
		if wrong := p.changed(); wrong != "" {
			t.Errorf("reports %t: %s", reports, wrong)
		}
	}
}

// A stalled broker has a client's last subscription end, begin and end again, beside a new one. The
// client ignores robots only until the first of those replies, as the libraries do.
func TestEventBetweenTwoEndsOfOneID(t *testing.T) {
	s := &script{}
	s.play(t, "network 1 b1, attach c b1, subscribe c a 1, settle, hold b1")
	s.play(t, "unsubscribe c a, subscribe c b 1, subscribe c a 1, robot b1 rb1 away, unsubscribe c a")
	s.play(t, "release b1, settle")
	if p := s.client("c"); !p.processed.away["rb1"] {
		t.Errorf("the client got %q, want the away", p.heard)
	}
}
