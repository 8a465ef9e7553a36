package ticks

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"callboard/subscribe/internal/posereport"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

func TestFramesBecomeTicks(t *testing.T) {
	var calls []string
	sequencer := Sequencer{
		Robot: view.NewRobot(func(*view.Arrival) {}),
		Poses: &posereport.Reporter{Name: "r1", Config: &proximity.Config{Tick: time.Second}},
		Tester: Tester{
			Test: func(at view.Moment) uint64 {
				calls = append(calls, fmt.Sprint("test ", at.Time/1e6))
				return 0
			},
			EndStates: func() { calls = append(calls, "end") },
			Restart:   func(uint32) { calls = append(calls, "restart") },
		},
	}
	takePose := func(seconds int64) {
		sequencer.TakeFrame(proximity.NewFrame(seconds*1e6, []proximity.Pose{{Robot: "r1", Epoch: 1}}, nil, false), 1, 1)
	}
	expect := func(after string, want ...string) {
		t.Helper()
		if !slices.Equal(calls, want) {
			t.Errorf("after %s: got %q, want %q", after, calls, want)
		}
		calls = nil
	}
	sequencer.Follow(true, 0, 1)
	takePose(5)
	expect("the first frame", "test 5")
	takePose(5)
	expect("a repeated frame")
	takePose(2)
	expect("an earlier frame", "restart", "test 2")
	sequencer.TakeFrame(proximity.NewFrame(3e6, nil, []string{"r1"}, false), 1, 1)
	expect("a frame that drops the robot", "end")
	sequencer.EndConnection(1)
	expect("a disconnect", "end", "restart")
	takePose(4)
	expect("a frame of the ended connection")
}
