package proximity_test

import (
	"testing"
	"time"

	"callboard/subscribe/proximity"
)

// A replay at full speed may deliver a button before or after the robots that it was recorded with.
func TestReplayedGuestCountsAtItsRecordedTime(t *testing.T) {
	const start = 1_800_000_000_000_000 // µs
	var poses, presses []proximity.Report
	for step := range int64(16) { // at twice real time
		stamp := step * 100_000
		poses = append(poses, proximity.Report{Robot: "r0", Time: stamp, Through: stamp, Replayed: true, Lag: start - stamp/2, Values: &proximity.Values{Time: stamp}})
	}
	for i, number := range []float64{0, 1, 0} {
		stamp := start + int64(i+1)*100_000
		values := &proximity.Values{Time: stamp, List: []proximity.Value{{Argument: 1, Number: number, Until: stamp + 200_000, Event: true}}}
		presses = append(presses, proximity.Report{Robot: "button", Kind: proximity.Valued, Time: stamp, Values: values, Replayed: true, Foreign: true})
	}
	for name, runs := range map[string][][]proximity.Report{"early": {presses, poses}, "late": {poses, presses}} {
		stage := proximity.NewStage(proximity.Config{Published: proximity.NewPublished(map[string]bool{"button": false})})
		got := ""
		for i, reports := range append(runs, nil) {
			now := time.Duration(i) * time.Second
			stage.SetStreaming(reports != nil)
			for _, r := range reports {
				stage.Report(r, now)
			}
			for f := stage.Next(now); f != nil; f = stage.Next(now) {
				if v, _ := f.ValueOf("button", -1, 1); v != nil {
					got += string('0' + rune(v.Number))
				} else {
					got += "?"
				}
			}
		}
		if want := "??001100000?????"; got != want {
			t.Errorf("%s: the ticks show %s, want %s", name, got, want)
		}
	}
}

func TestEachLiveTimelineSeesAShortPress(t *testing.T) {
	const apart = 1_000_000_000 // µs
	stage := proximity.NewStage(proximity.Config{Reading: true, Published: proximity.NewPublished(map[string]bool{"button": false})})
	presses := map[bool]int{}
	for step := range int64(60) {
		now := time.Duration(step) * 100 * time.Millisecond
		for i, number := range map[int64][]float64{0: {0}, 40: {1, 0}}[step] {
			stamp := 1_800_000_000_000_000 + now.Microseconds() + int64(i)
			values := &proximity.Values{Time: stamp, List: []proximity.Value{{Argument: 1, Number: number, Until: proximity.Forever, Event: true}}}
			stage.Report(proximity.Report{Robot: "button", Kind: proximity.Valued, Time: stamp, Values: values}, now)
		}
		for i, robot := range []string{"r0", "r1"} {
			stamp := now.Microseconds() + int64(i)*apart
			stage.Report(proximity.Report{Robot: robot, Time: stamp, Through: stamp}, now)
		}
		for f := stage.Next(now); f != nil; f = stage.Next(now) {
			if v, _ := f.ValueOf("button", -1, 1); v != nil && v.Number == 1 {
				presses[f.Time >= apart]++
			}
		}
	}
	if presses[false] != 1 || presses[true] != 1 {
		t.Errorf("the presses by timeline are %v, want one each", presses)
	}
}
