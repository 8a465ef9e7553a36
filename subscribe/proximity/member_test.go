package proximity

import (
	"slices"
	"testing"
	"time"
)

// Only a robot that is new to its world has a second for its first pose.
func TestKnownRobotIsUnplacedUntilItsPose(t *testing.T) {
	gone := Report{Robot: "b", Kind: Gone}
	expected := Report{Robot: "b", Kind: Expected}
	for name, begin := range map[string]func(*Stage){
		"it returns": func(s *Stage) {
			s.Report(gone, 0)
			s.Report(expected, 0)
		},
		"its pose is ahead of the ticks": func(s *Stage) {
			s.Report(gone, 0)
			s.Report(Report{Robot: "b", Time: 8e5, Through: 8e5}, 0)
		},
		"another stage had it": func(s *Stage) {
			s.Resume(NewFrame(0, []Pose{{Robot: "a"}, {Robot: "b"}}, nil, false))
		},
	} {
		s := NewStage(Config{Reading: true})
		begin(s)
		var frames []*Frame
		for step := int64(1); step <= 15; step++ {
			now := time.Duration(step) * 100 * time.Millisecond
			s.Report(Report{Robot: "a", Time: step * 1e5, Through: step * 1e5}, now)
			if step >= 8 {
				s.Report(Report{Robot: "b", Time: step * 1e5, Through: step * 1e5}, now)
			}
			for f := s.Next(now); f != nil; f = s.Next(now) {
				frames = append(frames, f)
			}
		}
		if len(frames) != 15 {
			t.Fatalf("%s: %d frames, want 15", name, len(frames))
		}
		for _, f := range frames {
			if got, want := slices.Contains(f.Unplaced, "b"), f.Time < 8e5; got != want {
				t.Errorf("%s: b is unplaced at %d µs: %v, want %v", name, f.Time, got, want)
			}
		}
	}
}
