package poses

import (
	"log/slog"
	"testing"
	"time"

	"callboard/subscribe/condition"
	"callboard/subscribe/proximity"
)

// A fetcher may not see the moment without arguments, at which the stages forget their values.
func TestArgumentsDifferAfterValuesWereForgotten(t *testing.T) {
	h := New(Config{Logger: slog.New(slog.DiscardHandler)})
	list := []condition.Argument{{Text: "pose.x", Type: condition.NumberArgument}, {Text: "true", Type: condition.BoolArgument}}
	h.SetArguments(list[:1])
	first := h.Arguments()
	h.SetArguments(list)
	if second := h.Arguments(); second == first || !second.Continues(first) {
		t.Errorf("%s does not extend %s", second, first)
	}
	h.SetArguments(nil)
	h.SetArguments(list[:1])
	if again := h.Arguments(); again == first || again.Continues(first) {
		t.Errorf("%s continues %s", again, first)
	}
}

// An older broker's robot counts at a tick that precedes its first pose.
func TestUnvaluedRobotCountsBeforeItsFirstPose(t *testing.T) {
	h := New(Config{Logger: slog.New(slog.DiscardHandler)})
	h.SetArguments([]condition.Argument{{Text: "true", Type: condition.BoolArgument}})
	s := h.newStage("", h.world(""))
	move := func(at int64) {
		s.report(local, proximity.Report{Robot: "new", Kind: proximity.Moved, Time: at, Values: &proximity.Values{Time: at}}, 0)
	}
	move(100_000)
	for s.stage.Next(time.Second) != nil {
	}
	s.report("b1", proximity.Report{Robot: "old", Kind: proximity.Moved, Time: 400_000}, time.Second)
	s.SetUnvalued("b1", []string{"old"}, nil)
	move(200_000)
	frame := s.stage.Next(time.Minute)
	for frame != nil && frame.Preview {
		frame = s.stage.Next(time.Minute)
	}
	if frame == nil || frame.Time >= 400_000 {
		t.Fatalf("got the frame %+v; expected one before 0.4 s", frame)
	}
	if members := frame.Fleet.Members; len(members) != 2 || members[1].Robot != "old" {
		t.Errorf("the fleet is %+v; expected new and old", members)
	}
}
