package query_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording/query"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// The other robot's poses come last, so each episode has ended before its ticks are tested.
func TestEpisodesHaveTheValuesOfTheirOwnTicks(t *testing.T) {
	stalls := protocol.Subscription{ID: "stalls", Robots: []string{"a"}, Condition: "position.stall", Select: map[string]string{"d": "nearest.distance"}}
	q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{stalls}, Spans: true})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	run := q.NewRun()
	a := run.NewRobot("a", query.Sink{Episode: func(e query.Episode) { got = append(got, fmt.Sprint(e.Start, e.End, e.Values)) }})
	b := run.NewRobot("b", query.Sink{})
	base := device(player.InterfacePosition2D)
	a.Up("", []*player.Device{base}, false)
	b.Up("", []*player.Device{base}, false)
	report := func(r *query.Robot, step int, state *iface.Position2DData) {
		r.Arrive(player.Reading{Device: base, Subtype: 1, Time: float64(10+step) / 10, Payload: state})
	}
	stalled := []uint8{0, 1, 1, 0, 1, 0, 0}
	for step, stall := range stalled {
		report(a, step, &iface.Position2DData{Stall: stall})
	}
	for step := range stalled {
		report(b, step, &iface.Position2DData{Pos: iface.Pose2D{Px: float64(step)}})
	}
	a.End()
	b.End()
	if diff := cmp.Diff([]string{"1.1 1.3 map[d:{1 2}]", "1.4 1.5 map[d:{4 4}]"}, got); diff != "" {
		t.Error(diff)
	}
}

// The second scanner lags by 1 s, so the matches of the two scanners' episodes arrive in turn.
func TestSelectingOtherRobotsChangesNoEpisode(t *testing.T) {
	episodes := func(selected map[string]string) (got []string) {
		near := protocol.Subscription{ID: "near", Robots: []string{"a"}, Condition: "laser.min < 1", Select: selected}
		q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{near}, Spans: true})
		if err != nil {
			t.Fatal(err)
		}
		run := q.NewRun()
		a := run.NewRobot("a", query.Sink{Episode: func(e query.Episode) { got = append(got, fmt.Sprint(e.Start, e.End, e.Values["r"])) }})
		b := run.NewRobot("b", query.Sink{})
		base, prompt, lagging := device(player.InterfacePosition2D), device(player.InterfaceLaser), device(player.InterfaceLaser)
		lagging.Index = 1
		a.Up("", []*player.Device{base, prompt, lagging}, false)
		b.Up("", []*player.Device{base}, false)
		scan := func(d *player.Device, step, from, to int, nearRange float32) {
			ranges := []float32{5, 5, 5}
			if from <= step && step <= to {
				ranges[1] = nearRange
			}
			a.Arrive(player.Reading{Device: d, Subtype: 1, Time: float64(step) / 10, Payload: &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: ranges}})
		}
		for step := 50; step < 150; step++ {
			for x, r := range []*query.Robot{a, b} {
				r.Arrive(player.Reading{Device: base, Subtype: 1, Time: float64(step) / 10, Payload: &iface.Position2DData{Pos: iface.Pose2D{Px: float64(x)}}})
			}
			scan(prompt, step, 111, 113, 0.25)
			scan(lagging, step-10, 100, 104, 0.5)
		}
		a.End()
		b.End()
		return got
	}
	want := episodes(map[string]string{"r": "laser.min"})
	if len(want) != 2 {
		t.Fatalf("without the selection: %v", want)
	}
	if diff := cmp.Diff(want, episodes(map[string]string{"r": "laser.min", "d": "nearest.distance"})); diff != "" {
		t.Error(diff)
	}
}
