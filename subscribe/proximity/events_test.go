package proximity

import (
	"testing"
	"time"
)

func buttonValues(at int64, pressed float64) *Values {
	return &Values{Time: at, List: []Value{{Argument: 1, Number: pressed, Until: Forever, Event: true}}}
}

// The journal repeats a press at 1 s, which the last frame before the takeover may have covered.
func TestResumedStageShowsOnlyNewPresses(t *testing.T) {
	for covered, want := range map[int64]float64{0: 1, 1_040_000: 0} {
		last := NewFrame(1_100_000, nil, nil, false)
		last.Fleet = &Fleet{Members: []Member{{Robot: "button", Values: buttonValues(covered, 0)}}}
		s := NewStage(Config{Reading: true})
		s.Resume(last)
		for _, values := range []*Values{buttonValues(1_000_000, 1), buttonValues(1_040_000, 0)} {
			s.Report(Report{Robot: "button", Kind: Valued, Time: values.Time, Values: values}, 0)
		}
		s.Report(Report{Robot: "r0", Kind: Moved, Time: 1_200_000, Through: 1_200_000}, 0)
		if v, missing := s.Next(time.Second).ValueOf("button", -1, 1); v == nil || v.Number != want {
			t.Errorf("covered up to %d µs: got %+v, %+v; want %v", covered, v, missing, want)
		}
	}
}

func TestRemovedRobotShowsItsLastPress(t *testing.T) {
	s := NewStage(Config{Reading: true})
	tick := func(at int64) *Frame {
		s.Report(Report{Robot: "r0", Kind: Moved, Time: at, Through: at}, 0)
		var last *Frame
		for f := s.Next(time.Duration(at) * time.Microsecond); f != nil; f = s.Next(time.Duration(at) * time.Microsecond) {
			last = f
		}
		return last
	}
	tick(1_000_000)
	s.Report(Report{Robot: "button", Kind: Valued, Time: 1_010_000, Values: buttonValues(1_010_000, 1)}, 0)
	s.Report(Report{Robot: "button", Kind: Valued, Time: 1_020_000, Removed: true}, 0)
	if v, missing := tick(1_100_000).ValueOf("button", -1, 1); v == nil || v.Number != 1 {
		t.Errorf("after the removal: got %+v, %+v", v, missing)
	}
	tick(1_200_000)
	if fleet := tick(1_300_000).Fleet; fleet != nil {
		t.Errorf("the button stays: %+v", fleet)
	}
}
