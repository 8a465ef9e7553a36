package proximity

import (
	"slices"
	"testing"
	"time"
)

// Only a robot that is new to the ticks has a second for its first pose.
func TestKnownRobotIsUnplacedUntilItsPose(t *testing.T) {
	gone := Report{Robot: "b", Kind: Gone}
	expected := Report{Robot: "b", Kind: Expected}
	histories := map[string]func(*Stage){
		"it returns": func(s *Stage) {
			s.Report(gone, 0)
			s.Report(expected, 0)
		},
		"its pose is ahead of the ticks": func(s *Stage) {
			s.Report(gone, 0)
			s.Report(poseAtStep("b", 8), 0)
		},
		"another stage had it": func(s *Stage) {
			s.Resume(NewFrame(0, []Pose{{Robot: "a"}, {Robot: "b"}}, nil, false))
		},
		"another stage missed it": func(s *Stage) {
			s.Resume(NewFrame(0, []Pose{{Robot: "a"}}, nil, false))
			s.Report(expected, 0)
		},
		"another stage missed it, and it is not announced": func(s *Stage) {
			last := NewFrame(0, []Pose{{Robot: "a"}}, nil, false)
			last.Unplaced = []string{"b"}
			s.Resume(last)
		},
		"it had no pose before the world was reset": func(s *Stage) {
			s.Report(expected, 0)
			for step := int64(1000); step < 1020; step++ {
				s.Report(poseAtStep("a", step), 0)
			}
			if frames := takeFrames(s, time.Second); len(frames) != 20 {
				t.Fatalf("%d frames before the reset, want 20", len(frames))
			}
		},
		"the world was reset": func(s *Stage) {
			for step := int64(1000); step < 1010; step++ {
				s.Report(poseAtStep("a", step), 0)
				s.Report(poseAtStep("b", step), 0)
			}
			if frames := takeFrames(s, time.Second); len(frames) != 10 {
				t.Fatalf("%d frames before the reset, want 10", len(frames))
			}
		},
	}
	for name, begin := range histories {
		for _, isBacklog := range []bool{false, true} {
			s := NewStage(Config{Reading: true})
			begin(s)
			var frames []*Frame
			for step := int64(1); step <= 15; step++ {
				now := time.Second + time.Duration(step)*100*time.Millisecond
				s.Report(poseAtStep("a", step), now)
				if step >= 8 {
					s.Report(poseAtStep("b", step), now)
				}
				if !isBacklog || step == 15 {
					frames = append(frames, takeFrames(s, now)...)
				}
			}
			if len(frames) != 15 {
				t.Fatalf("%s, backlog %v: %d frames, want 15", name, isBacklog, len(frames))
			}
			isWrong := func(f *Frame) bool { return slices.Contains(f.Unplaced, "b") != (f.Time < 8e5) }
			if i := slices.IndexFunc(frames, isWrong); i >= 0 {
				t.Errorf("%s, backlog %v: %v are unplaced at %d µs; want b until 0.8 s", name, isBacklog, frames[i].Unplaced, frames[i].Time)
			}
		}
	}
}

func TestStageMissesRobotThatReturnsWithoutPose(t *testing.T) {
	s := NewStage(Config{Reading: true})
	s.Report(Report{Robot: "b", Kind: Gone}, 0)
	s.Report(Report{Robot: "b", Kind: Expected}, 0)
	if got := s.Unplaced(0); !slices.Equal(got, []string{"b"}) {
		t.Errorf("%v are unplaced, want b", got)
	}
}

// poseAtStep returns a pose at a time in tenths of a second.
func poseAtStep(robot string, step int64) Report {
	return Report{Robot: robot, Time: step * 1e5, Through: step * 1e5}
}

func takeFrames(s *Stage, now time.Duration) (frames []*Frame) {
	for f := s.Next(now); f != nil; f = s.Next(now) {
		frames = append(frames, f)
	}
	return frames
}
