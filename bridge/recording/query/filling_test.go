package query_test

import (
	"math"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
)

func TestCoverageTellsFillingFromFaults(t *testing.T) {
	devices := []*player.Device{base, frontLaser}
	runs := map[string]func(*monitored){
		"whole": func(m *monitored) { m.drive(0, 20, 5, frontLaser) },
		"dropout": func(m *monitored) {
			m.drive(0, 8, 5, frontLaser)
			m.drive(8, 12, 5)
			m.drive(12, 20, 5, frontLaser)
		},
		"reconnect": func(m *monitored) {
			m.drive(0, 8, 5, frontLaser)
			m.Down()
			m.Up("", devices, false)
			m.drive(12, 20, 5, frontLaser)
		},
	}
	for _, c := range []struct {
		run, when       string
		filling, faults float64 // s
	}{
		{"whole", "once(laser.min < 1, 2)", 2, 0},
		{"whole", "once(laser.min < 1, 1, 2)", 2, 0},
		{"whole", "once(max_over(laser.min, 2) < 1, 3)", 5, 0},
		{"whole", "elapsed(laser.min < 1) < 3", 3, 0},
		{"whole", "fleet_max(count_over(laser.min < 1, 2)) > 0", 2, 0},
		{"dropout", "once(laser.min < 1, 2)", 2, 5.6},
		{"dropout", "fleet_count(once(laser.min < 1, 2)) > 0", 2, 5.6},
		{"reconnect", "once(laser.min < 1, 2)", 4, 4.1},
	} {
		q, err := query.New(query.Config{Rules: []judge.Rule{{Name: "r", When: c.when, Expect: judge.Never}}})
		if err != nil {
			t.Fatal(err)
		}
		m := &monitored{Robot: q.NewRun().NewRobot("r0", query.Sink{})}
		m.Up("", devices, false)
		runs[c.run](m)
		m.End()
		coverage := q.Verdict([]*query.Robot{m.Robot}, 20).Rules[0].Coverage
		filling := 20 * coverage.Filling
		faults := 20 * (1 - coverage.Share - coverage.Filling)
		if math.Abs(filling-c.filling) > 0.15 || math.Abs(faults-c.faults) > 0.15 {
			t.Errorf("%+v: filling for %.1f s, faults for %.1f s: %+v", c, filling, faults, coverage.Blind)
		}
	}
}
