package subscribe_test

import (
	"testing"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

func TestExplanationHasNoLatePose(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, false)
	spec := protocol.Subscription{ID: "s", Condition: "nearest.distance > 2"}
	w.install(spec)
	drive := func(robot int, at, x float64) {
		moving := &iface.Position2DData{Pos: iface.Pose2D{Px: x + at}, Vel: iface.Pose2D{Px: 1}}
		w.sessions[robot].Arrive(player.Reading{Device: tickDevices[0], Subtype: 1, Time: at, Payload: moving})
	}
	for tenth := range 28 {
		at := float64(tenth) / 10
		drive(0, at, 0)
		if tenth < 20 {
			drive(1, at, 5)
		}
		w.wait(100 * time.Millisecond)
	}
	sub, problem := w.matcher.Compile(spec)
	if problem != nil {
		t.Fatal(problem)
	}
	explainer, problem := w.matcher.NewExplainer(sub)
	if problem != nil {
		t.Fatal(problem)
	}
	for i, s := range w.sessions {
		got := s.Explain(explainer, func() bool { return false })
		if got.Value != nil || got.Terms[0].Lack.String() != "b cannot be placed" {
			t.Errorf("robot %d: %+v", i, got)
		}
	}
}
