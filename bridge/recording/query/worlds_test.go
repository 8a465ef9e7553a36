package query_test

import (
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
)

// A slower simulation is not silent, but one that ends early is.
func TestCoverageOfSeveralWorlds(t *testing.T) {
	for _, c := range []struct {
		world    string
		readings int
		blind    bool
	}{{"slow", 100, false}, {"slow", 50, true}, {"fast", 100, true}} {
		q, err := query.New(query.Config{Rules: judge.Rule{}.Rules([]string{"position.x > 1"}, nil)})
		if err != nil {
			t.Fatal(err)
		}
		record := func(name, world string, readings int, speed float64) *query.Robot {
			r := q.NewRun().NewRobot(name, query.Sink{})
			r.Up(world, []*player.Device{base}, false)
			for i := range readings {
				r.SetArrival(1000 + float64(i)/10/speed)
				r.Arrive(position(base, float64(i)/10, 0))
			}
			r.End()
			return r
		}
		robots := []*query.Robot{record("a", "fast", 400, 4), record("b", c.world, c.readings, 1)}
		if got := q.Verdict(robots, 40).Rules[0].Coverage; (len(got.Blind) > 0) != c.blind {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
