package subscribe

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
)

func TestAFrozenSimulatorHasNoBaseReading(t *testing.T) {
	now := 100.0
	s := newMatcher(t).NewSession(SessionConfig{Robot: "r0", Live: true, Arrival: func() float64 { return now }, Emit: func(*Matched) {}})
	s.Inputs().Server = input.SimulatedServer
	s.Up([]*player.Device{position0})
	for range 10 {
		now += 0.1
		s.Arrive(player.Reading{Device: position0, Subtype: 1, Time: now, Payload: &iface.Position2DData{Vel: iface.Pose2D{Px: 0.3}}})
	}
	if base, ok := s.BaseReading(); !ok || base.VX != 0.3 {
		t.Errorf("got %+v, %v; want the latest reading", base, ok)
	}
	s.Review(now + 2)
	if _, ok := s.BaseReading(); ok {
		t.Error("a reading that is 2 s old counts as current")
	}
}

func TestOnlyAParkedBaseOutlastsItsSilenceInAnExplanation(t *testing.T) {
	for readingsAtRest, wantsValue := range map[int]bool{0: false, 1: true, 3: true, 4: false, 40: false} {
		now := 100.0
		m := newMatcher(t)
		s := m.NewSession(SessionConfig{Robot: "r0", Live: true, Arrival: func() float64 { return now }, Emit: func(*Matched) {}})
		s.Up([]*player.Device{position0})
		for step := range 40 {
			now += 0.1
			speed := 0.3
			if step >= 40-readingsAtRest {
				speed = 0
			}
			s.Arrive(player.Reading{Device: position0, Subtype: 1, Time: now, Payload: &iface.Position2DData{Vel: iface.Pose2D{Px: speed}}})
		}
		s.Review(now + 2)
		explainer, problem := m.NewExplainer(compile(t, m, protocol.Subscription{ID: "why", Condition: "position.speed < 1"}))
		if problem != nil {
			t.Fatal(problem)
		}
		if got := s.Explain(explainer, func() bool { return false }); (got.Value != nil) != wantsValue {
			t.Errorf("after %d readings at rest, the terms are %+v", readingsAtRest, got.Terms)
		}
	}
}
