package query_test

import (
	"math"
	"strings"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
)

func TestUnfilledVelocities(t *testing.T) {
	type path func(time float64) iface.Pose2D
	drives := func(time float64) iface.Pose2D { return iface.Pose2D{Px: time / 10} }
	turns := func(time float64) iface.Pose2D { return iface.Pose2D{Pa: time / 10} }
	never := func(when string) judge.Rule { return judge.Rule{When: when, Expect: judge.Never} }
	either := never("position.speed > 1 || position.vyaw > 1")
	for _, c := range []struct {
		name     string
		rule     judge.Rule
		path     path
		velocity iface.Pose2D
		want     judge.Outcome
	}{
		{name: "speed", rule: never("position.speed > 0.01"), path: drives, want: judge.Error},
		{name: "previous", rule: never("prev.position.vx > 0.01"), path: drives, want: judge.Error},
		{name: "window", rule: never("avg_over(position.vx, 1) > 0.01"), path: drives, want: judge.Error},
		{name: "variable", rule: never("let v = position.speed; v > 0.01"), path: drives, want: judge.Error},
		{name: "fleet", rule: never("fleet_max(position.speed) > 0.01"), path: drives, want: judge.Error},
		{name: "goal", rule: judge.Rule{When: "position.speed < 0.01", Expect: judge.Eventually}, path: drives, want: judge.Error},
		{name: "bound", rule: judge.Rule{When: "position.x > 1", Limits: true, Bounds: []string{"position.speed"}}, path: drives, want: judge.Error},
		{name: "only the turn is missing", rule: either, path: turns, velocity: iface.Pose2D{Px: 0.1}, want: judge.Error},
		{name: "no velocity is read", rule: never("moved(1) > 1"), path: drives, want: judge.Pass},
		{name: "turns on the spot", rule: never("position.speed > 0.01"), path: turns, want: judge.Pass},
		{name: "drives straight", rule: either, path: drives, velocity: iface.Pose2D{Px: 0.1}, want: judge.Pass},
		{name: "stands", rule: either, path: func(float64) iface.Pose2D { return iface.Pose2D{Px: 4, Pa: 1} }, want: judge.Pass},
		{name: "drifts", rule: either, path: func(time float64) iface.Pose2D { return turns(time / 50) }, want: judge.Pass},
		{name: "is placed", rule: either, path: func(time float64) iface.Pose2D { return iface.Pose2D{Px: math.Floor(time / 20)} }, want: judge.Pass},
		{name: "noise around 180 degrees", rule: either, want: judge.Pass, path: func(time float64) iface.Pose2D {
			noise := math.Sin(17*time) / 100
			return iface.Pose2D{Px: noise, Pa: math.Remainder(math.Pi+noise, 2*math.Pi)}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.rule.Name = "a"
			q, err := query.New(query.Config{Rules: []judge.Rule{c.rule}})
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
			if got.Outcome != c.want || strings.Contains(warnings, "moved") != (c.want == judge.Error) {
				t.Errorf("got %s (%s) and the warnings %q, want %s", got.Outcome, got.Reason, warnings, c.want)
			}
		})
	}
}
