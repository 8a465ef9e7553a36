package subscribe

import (
	"fmt"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// A recording lacks the readings between trials, and a live run has them. Both must give the same matches.
func TestConditionsStartAfreshWithATrial(t *testing.T) {
	readings := []struct {
		x           float64
		trial       uint32
		isResetting bool
	}{
		{5, 0, false}, {5, 0, false},
		{9, 0, true}, {1, 0, true},
		{1, 2, false}, {1, 2, false},
		{1, 0, false}, // the broker has restarted
		{1, 5, false},
	}
	for condition, want := range map[string]string{
		"position.x > 0":                "1 1.4 1.7 ",
		"position.x > 8":                "",
		"position.x != prev.position.x": "",
		"once(position.x == 5, 60)":     "1 ",
		"once(position.x == 5)":         "1 ",
	} {
		for _, suffix := range []string{"", " && neighbours(1) == 0"} {
			for _, isLive := range []bool{false, true} {
				m := newMatcher(t)
				m.Install(1, []*Subscription{compile(t, m, protocol.Subscription{ID: "a", Condition: condition + suffix, Trigger: protocol.TriggerRising})})
				got := ""
				o := m.NewOffline()
				s := o.NewSession(SessionConfig{Robot: "r0", Emit: func(m *Matched) { got += fmt.Sprintf("%g ", m.Time) }})
				s.Up([]*player.Device{position0})
				for i, r := range readings {
					if r.isResetting && !isLive {
						continue
					}
					d := *position0
					d.Annotation.Trial = r.trial
					d.Annotation.Resetting = r.isResetting
					s.Changed(&d)
					state := &iface.Position2DData{Pos: iface.Pose2D{Px: r.x}}
					s.Arrive(player.Reading{Device: &d, Subtype: iface.DataPosition2DState, Time: float64(10+i) / 10, Payload: state})
				}
				o.Settle()
				if got != want {
					t.Errorf("%s%s, live %v, matched at %q; want %q", condition, suffix, isLive, got, want)
				}
			}
		}
	}
}

// A recording marks each device's new trial just before its reading, so the scanner's mark follows the first pose.
func TestFirstStepOfATrialIsTestedWhole(t *testing.T) {
	t.Run("after a brief reset", func(t *testing.T) { checkFirstStep(t, 22, false) })
	t.Run("after a long one", func(t *testing.T) { checkFirstStep(t, 30, false) })
	t.Run("after a long one that began within a step", func(t *testing.T) { checkFirstStep(t, 30, true) })
}

func checkFirstStep(t *testing.T, firstTenth int, endsWithAPose bool) {
	m := newMatcher(t)
	m.Install(1, []*Subscription{compile(t, m, protocol.Subscription{ID: "a", Condition: "laser.min < 1.5 && position.speed < 1", Trigger: protocol.TriggerChange})})
	var got []string
	s := m.NewSession(SessionConfig{Robot: "r0", Emit: func(m *Matched) {
		if m.Trial == 1 {
			got = append(got, fmt.Sprint(m.Interface, " ", *m.Matches[0].Subscriptions[0].State))
		}
	}})
	s.Up([]*player.Device{position0, laser0})
	arrive := func(device player.Device, trial uint32, tenth int, payload any) {
		device.Annotation.Trial = trial
		s.Changed(&device)
		s.Arrive(player.Reading{Device: &device, Subtype: 1, Time: float64(tenth) / 10, Payload: payload})
	}
	step := func(trial uint32, tenth int) {
		arrive(*position0, trial, tenth, &iface.Position2DData{})
		arrive(*laser0, trial, tenth, &iface.LaserData{MinAngle: -1, MaxAngle: 1, MaxRange: 8, Ranges: []float32{1, 1, 1}})
	}
	for tenth := 1; tenth <= 20; tenth++ {
		step(0, tenth)
	}
	if endsWithAPose {
		arrive(*position0, 0, 21, &iface.Position2DData{})
	}
	step(1, firstTenth)
	step(1, firstTenth+1)
	if len(got) != 1 || got[0] != "laser true" {
		t.Errorf("the trial began with %q; want only the scan's true", got)
	}
}

func TestATrialAwaitsNoDeadScanner(t *testing.T) {
	m := newMatcher(t)
	selected := map[string]string{"min": "laser.min"}
	m.Install(1, []*Subscription{compile(t, m, protocol.Subscription{ID: "a", Condition: "position.speed < 1", Select: selected})})
	var latest float64
	s := m.NewSession(SessionConfig{Robot: "r0", Emit: func(m *Matched) { latest = m.Time }})
	s.Up([]*player.Device{position0, laser0})
	for tenth := 1; tenth <= 50; tenth++ {
		at := float64(tenth) / 10
		s.Arrive(player.Reading{Device: position0, Subtype: 1, Time: at, Payload: &iface.Position2DData{}})
		if tenth <= 20 {
			s.Arrive(player.Reading{Device: laser0, Subtype: 1, Time: at, Payload: &iface.LaserData{MaxRange: 8, Ranges: []float32{1}}})
		}
	}
	base := *position0
	base.Annotation.Trial = 1
	s.Changed(&base)
	s.Arrive(player.Reading{Device: &base, Subtype: 1, Time: 6, Payload: &iface.Position2DData{}})
	if latest != 6 {
		t.Errorf("the latest match is of %g s, want the trial's first pose", latest)
	}
}
