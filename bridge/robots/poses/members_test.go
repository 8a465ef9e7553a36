package poses

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"callboard/bridge/robots/members"
	"callboard/subscribe/proximity"
)

// The other side may have known robots that no broker reports to this one.
func TestRobotOfResumedFrameCanBeForgotten(t *testing.T) {
	h := New(Config{Standby: true, Logger: slog.New(slog.DiscardHandler)})
	h.Want(map[string]bool{"w": true})
	h.Report("w", proximity.Report{Robot: "present", Time: 1e5, Through: 1e5})
	MembersOf(h).Restore([]members.Member{{Robot: "away", World: "w", Broker: "b2", HasPose: true}})
	last := proximity.NewFrame(0, []proximity.Pose{{Robot: "present"}, {Robot: "placed"}}, nil, false)
	last.Unplaced = []string{"away", "unplaced"}
	h.TakeOver(map[string]*proximity.Frame{"w": last})
	h.Stages()[0].stage.Next(time.Minute)
	if got, want := h.Unplaced("w"), []string{"away", "placed", "unplaced"}; !slices.Equal(got, want) {
		t.Fatalf("%v are unplaced after the takeover, want %v", got, want)
	}

	for robot, want := range map[string]bool{"present": false, "away": false, "unknown": false, "placed": true, "unplaced": true} {
		if got := MembersOf(h).DropUnclaimed(robot); got != want {
			t.Errorf("%s is dropped: %v, want %v", robot, got, want)
		}
	}
	if got, want := h.Unplaced("w"), []string{"away"}; !slices.Equal(got, want) {
		t.Errorf("%v are unplaced in the end, want %v", got, want)
	}
}

// A standby has no last frame if it joined shortly before the takeover.
func TestNoAllowanceAfterTakeoverWithoutFrame(t *testing.T) {
	h := New(Config{Standby: true, Logger: slog.New(slog.DiscardHandler)})
	h.Want(map[string]bool{"w": true})
	h.Report("w", proximity.Report{Robot: "silent", Kind: proximity.Expected})
	h.TakeOver(map[string]*proximity.Frame{})
	for at := int64(1e5); at <= 5e5; at += 1e5 {
		h.Report("w", proximity.Report{Robot: "a", Time: at, Through: at})
	}

	first := h.Stages()[0].stage.Next(time.Minute)
	if first == nil || !slices.Equal(first.Unplaced, []string{"silent"}) {
		t.Errorf("the first frame is %+v, want one that misses silent", first)
	}
}

func TestNoAllowanceWhenTicksBeginLongAfterTakeover(t *testing.T) {
	h := New(Config{Standby: true, Logger: slog.New(slog.DiscardHandler)})
	h.TakeOver(map[string]*proximity.Frame{})
	h.resumed -= 2 * resumeTimeout
	h.Want(map[string]bool{"w": true})
	h.Report("w", proximity.Report{Robot: "silent", Kind: proximity.Expected})
	for at := int64(1e5); at <= 5e5; at += 1e5 {
		h.Report("w", proximity.Report{Robot: "a", Time: at, Through: at})
	}

	first := h.Stages()[0].stage.Next(time.Minute)
	if first == nil || !slices.Equal(first.Unplaced, []string{"silent"}) {
		t.Errorf("the first frame is %+v, want one that misses silent", first)
	}
}
