package query_test

import (
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
)

func TestBoundOnSeveralDevices(t *testing.T) {
	const expression = "laser.min / 2"
	q, err := query.New(query.Config{Rules: []judge.Rule{{Name: "a", When: "position.x >= 0", Limits: true, Bounds: []string{expression, expression}}}})
	if err != nil {
		t.Fatal(err)
	}
	m := &monitored{Robot: q.NewRun().NewRobot("r0", query.Sink{})}
	m.Up("", []*player.Device{base, frontLaser, rearLaser}, false)
	expect := func(want float64, cause string) {
		t.Helper()
		state, _ := m.Monitor().State(0)
		if got := m.Monitor().Bound(0, expression); got != want || state.Lack.String() != cause || !state.Proven() {
			t.Errorf("got %v in the state %+v, want %v and the cause %q", got, state, want, cause)
		}
	}
	m.drive(0, 0.1, 1, frontLaser)
	expect(0, "no reading of laser:1")
	m.drive(0.1, 0.2, 4, rearLaser)
	expect(0.5, "")
	m.drive(0.2, 0.3, 6, frontLaser)
	expect(2, "")
	m.drive(0.3, 2, 6, frontLaser)
	expect(0, "laser:1 is silent")
}
