package query_test

import (
	"math"
	"strings"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/player"
	"callboard/player/iface"
)

func TestUnfilledVelocities(t *testing.T) {
	type path func(time float64) iface.Pose2D
	drives := func(time float64) iface.Pose2D { return iface.Pose2D{Px: time / 10} }
	turns := func(time float64) iface.Pose2D { return iface.Pose2D{Pa: time / 10} }
	never := func(when string) query.Rule { return query.Rule{When: when, Expect: query.Never} }
	either := never("position.speed > 1 || position.vyaw > 1")
	for _, c := range []struct {
		name     string
		rule     query.Rule
		path     path
		velocity iface.Pose2D
		want     query.Outcome
	}{
		{name: "speed", rule: never("position.speed > 0.01"), path: drives, want: query.Error},
		{name: "previous", rule: never("prev.position.vx > 0.01"), path: drives, want: query.Error},
		{name: "window", rule: never("avg_over(position.vx, 1) > 0.01"), path: drives, want: query.Error},
		{name: "variable", rule: never("let v = position.speed; v > 0.01"), path: drives, want: query.Error},
		{name: "fleet", rule: never("fleet_max(position.speed) > 0.01"), path: drives, want: query.Error},
		{name: "goal", rule: query.Rule{When: "position.speed < 0.01", Expect: query.Eventually}, path: drives, want: query.Error},
		{name: "bound", rule: query.Rule{When: "position.x > 1", Limits: true, Bounds: []string{"position.speed"}}, path: drives, want: query.Error},
		{name: "only the turn is missing", rule: either, path: turns, velocity: iface.Pose2D{Px: 0.1}, want: query.Error},
		{name: "no velocity is read", rule: never("moved(1) > 1"), path: drives, want: query.Pass},
		{name: "turns on the spot", rule: never("position.speed > 0.01"), path: turns, want: query.Pass},
		{name: "drives straight", rule: either, path: drives, velocity: iface.Pose2D{Px: 0.1}, want: query.Pass},
		{name: "stands", rule: either, path: func(float64) iface.Pose2D { return iface.Pose2D{Px: 4, Pa: 1} }, want: query.Pass},
		{name: "drifts", rule: either, path: func(time float64) iface.Pose2D { return turns(time / 50) }, want: query.Pass},
		{name: "is placed", rule: either, path: func(time float64) iface.Pose2D { return iface.Pose2D{Px: math.Floor(time / 20)} }, want: query.Pass},
		{name: "noise around 180 degrees", rule: either, want: query.Pass, path: func(time float64) iface.Pose2D {
			noise := math.Sin(17*time) / 100
			return iface.Pose2D{Px: noise, Pa: math.Remainder(math.Pi+noise, 2*math.Pi)}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.rule.Name = "a"
			q, err := query.New(query.Config{Rules: []query.Rule{c.rule}})
			if err != nil {
				t.Fatal(err)
			}
			r := q.NewRun().NewRobot("r0", query.Sink{})
			r.Up("", []*player.Device{base}, false)
			for step := range 1000 {
				time := float64(step) / 10
				r.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: time, Payload: &iface.Position2DData{Pos: c.path(time), Vel: c.velocity}})
			}
			r.End()
			got := q.Verdict([]*query.Robot{r}, 100).Rules[0]
			warnings := strings.Join(q.VelocityWarnings([]*query.Robot{r}), "\n")
			if got.Outcome != c.want || strings.Contains(warnings, "moved") != (c.want == query.Error) {
				t.Errorf("got %s (%s) and the warnings %q, want %s", got.Outcome, got.Reason, warnings, c.want)
			}
		})
	}
}
