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
