package query_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/proximity"
)

// The simulator was recorded at 8 times real time, so the timeout of 1 s lasts 8 s of its clock.
func TestDeclaredButtonAgesInRecordedTime(t *testing.T) {
	const start = 1.8e9
	rule := latchOn(`fleet_count(custom.pressed, "button") > 0 || nearest.distance < 1`)
	rule.Timeouts = map[string]float64{"custom": 1}
	for _, world := range []string{"hall", "elsewhere"} {
		published := proximity.NewPublished(map[string]bool{"button": false})
		q, err := query.New(query.Config{Rules: []judge.Rule{rule}, Proximity: proximity.Config{Published: published}})
		if err != nil {
			t.Fatal(err)
		}
		h := &hall{run: q.NewRun()}
		robot := h.run.NewRobot("r0", query.Sink{Decided: h.takeEvents})
		robot.Up("hall", []*player.Device{base}, false)
		button := h.run.NewRobot("button", query.Sink{})
		publish := func(at, pressed float64) {
			fields := []iface.CustomField{{Name: "pressed", Type: iface.CustomBool, Number: pressed}}
			button.SetArrival(at)
			button.Arrive(player.Reading{Device: buttonDevice, Subtype: 1, Time: at, Payload: &iface.CustomData{Fields: fields}})
		}
		for step := range 200 {
			arrival := start + float64(step)/80
			robot.SetArrival(arrival)
			robot.Arrive(position(base, float64(step)/10, 0))
			if step == 20 {
				button.Up(world, []*player.Device{buttonDevice}, false)
			}
			if step == 60 {
				publish(arrival+0.002, 1)
			}
			if step%20 == 0 && 20 <= step && step <= 80 {
				publish(arrival+0.004, 0)
			}
		}
		robot.End()
		got := append(h.states, fmt.Sprint(h.latches, " latch"))
		want := []string{"2.1 false ", "6.1 true ", "6.2 false ", "16.1 false button: custom:0 is silent", "1 latch"}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", world, diff)
		}
	}
}
