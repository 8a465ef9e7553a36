package core

import (
	"math"
	"testing"

	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

var base = &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Robot: "r0"}

// rig is a live robot with one rule, and a client that subscribes to every reading.
type rig struct {
	*Robot
	now      float64
	latches  int
	isBlind  bool // by its events
	limits   []Limit
	onClient func()
	matcher  *subscribe.Matcher // of the rules
	book     *Rulebook
}

func newRig(t *testing.T, standby bool, rule judge.Rule) *rig {
	t.Helper()
	r := &rig{now: 100, onClient: func() {}}
	clock := func() float64 { return r.now }
	newMatcher := func() *subscribe.Matcher {
		m, err := subscribe.New(subscribe.Config{})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	clients := newMatcher()
	every, problem := clients.Compile(protocol.Subscription{ID: "all", Condition: "true"})
	if problem != nil {
		t.Fatal(problem)
	}
	clients.Install(1, []*subscribe.Subscription{every})
	config := Config{Name: "r0", Clock: clock, Standby: standby, Output: r.take}
	if !standby {
		config.Clients = clients.NewSession(subscribe.SessionConfig{Robot: "r0", Live: true, Arrival: clock, Emit: func(*subscribe.Matched) { r.onClient() }})
	}
	r.Robot = NewLive(config)
	rules := newMatcher()
	r.Follow(subscribe.SessionConfig{Robot: "r0", Bare: true}, rules.NewSession)
	r.Up([]*player.Device{base}, input.RealServer)
	r.matcher = rules
	r.book = new(Rulebook)
	r.setRule(t, rule)
	return r
}

func (r *rig) setRule(t *testing.T, rule judge.Rule) {
	t.Helper()
	book, err := r.book.Revise(r.matcher, []judge.Rule{rule})
	if err != nil {
		t.Fatal(err)
	}
	r.book = book
	r.SetRules(book, func() {})
}

func (r *rig) take(ready *Ready) {
	if ready.LimitsChanged {
		r.limits = ready.Limits
	}
	for _, event := range ready.Events {
		if event.Kind == Latched {
			r.latches++
		}
		if event.Kind == Blinded || event.Kind == Sighted {
			r.isBlind = event.Kind == Blinded
		}
	}
}

func (r *rig) report(stall uint8) {
	r.now += 0.1
	r.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: r.now, Payload: &iface.Position2DData{Stall: stall}})
}

var latchOnStall = judge.Rule{Name: "stall", When: "position.stall", Limits: true, Action: judge.Action{Latch: true}}

func TestStandbyLatchesRiseDuringOutage(t *testing.T) {
	for name, activeSawIt := range map[string]bool{"missed": false, "seen": true} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, true, latchOnStall)
			r.ActiveProgress()
			r.report(1)
			for range 20 {
				r.report(0)
			}
			if r.latches != 0 {
				t.Fatal("a standby has latched")
			}
			if activeSawIt {
				r.ActiveProgress()
			}
			r.TakeOver()
			if latched := r.latches == 1; latched == activeSawIt {
				t.Errorf("%d latches after the takeover", r.latches)
			}
		})
	}
}

func TestBlindnessEndsWhileRuleToggles(t *testing.T) {
	r := newRig(t, false, latchOnStall)
	r.report(0)
	for range 20 {
		r.now += 0.1
		r.Advance(r.now)
	}
	for i := range uint8(20) {
		if i < 9 && !r.isBlind {
			t.Fatalf("not reported as blind after %d readings", i)
		}
		r.report(i % 2)
		r.Advance(r.now)
	}
	if r.isBlind {
		t.Error("still reported as blind after 2 s of readings")
	}
}

func TestRulesDecideBeforeClients(t *testing.T) {
	r := newRig(t, false, latchOnStall)
	r.report(0)
	seen := -1
	r.onClient = func() { seen = r.latches }
	r.report(1)
	if seen != 1 {
		t.Errorf("the client was tested after %d latches, want 1", seen)
	}
}

func TestSlowClientDelaysNoDeadline(t *testing.T) {
	r := newRig(t, false, latchOnStall)
	r.report(0)
	var during []Limit
	r.onClient = func() {
		if deadline := r.Deadline(); math.Abs(deadline-r.now-input.MinTimeout) > 1e-3 {
			t.Errorf("the deadline is in %v s", deadline-r.now)
		}
		r.now++
		r.Expire(r.now)
		during = r.limits
	}
	r.report(0)
	if len(during) != 1 || during[0].Speed != 0 || during[0].Blind != "position2d:0 is silent" {
		t.Errorf("while the client was busy, the limits were %+v", during)
	}
	r.onClient = func() {}
	r.report(0)
	if len(r.limits) != 0 {
		t.Errorf("after the next reading, the limits are %+v", r.limits)
	}
}

// showButton passes a frame without the robot, in which the rule's argument is true.
func (r *rig) showButton() { r.showValue(1, proximity.Forever) }

func (r *rig) showValue(number float64, until int64) {
	r.now += 0.1
	pressed := proximity.Value{Argument: r.book.Subscriptions()[0].Arguments()[0].ID(), Number: number, Until: until}
	f := proximity.NewFrame(int64(r.now*1e6), nil, nil, false)
	f.Fleet = &proximity.Fleet{Members: []proximity.Member{{Robot: "button", Values: &proximity.Values{List: []proximity.Value{pressed}}}}}
	r.latchByFleet("", f, true)
}

func TestChangedRuleLatchesAbsentRobotAgain(t *testing.T) {
	rule := latchOnStall
	rule.When = `other("button", custom.pressed)`
	r := newRig(t, false, rule)
	r.Down()
	r.showButton()
	r.setRule(t, rule)
	r.showButton()
	if r.latches != 1 {
		t.Fatalf("%d latches by the same rule, want 1", r.latches)
	}
	rule.When = `other("button", custom.alarm)`
	r.setRule(t, rule)
	r.showButton()
	if r.latches != 2 {
		t.Errorf("%d latches, want another by the changed rule", r.latches)
	}
}

// The robot's own term is unknown while it is away, so the condition is never shown false.
func TestEachPressLatchesAbsentRobot(t *testing.T) {
	rule := latchOnStall
	rule.When = `other("button", custom.pressed) or position.stall`
	r := newRig(t, false, rule)
	r.Down()
	r.showButton()
	r.showValue(0, proximity.Never)
	r.showButton()
	if r.latches != 1 {
		t.Fatalf("%d latches by a button that was blind in between, want 1", r.latches)
	}
	r.showValue(0, proximity.Forever)
	r.showButton()
	r.showButton()
	if r.latches != 2 {
		t.Errorf("%d latches by two presses", r.latches)
	}
}

func TestChangedRuleIsStoredUnderAnotherIdentity(t *testing.T) {
	rule := latchOnStall
	r := newRig(t, false, rule)
	r.report(1)
	before := r.SaveRules().Holding
	rule.When = "not position.stall"
	r.setRule(t, rule)
	r.report(0)
	after := r.SaveRules().Holding
	for identity := range before {
		if _, found := after[identity]; found || len(after) != 1 {
			t.Errorf("stored %v, and then %v", before, after)
		}
	}
}
