package subscribe_test

import (
	"testing"

	"callboard/player"
	"callboard/subscribe/protocol"
)

func TestReadKnowsAHalfStep(t *testing.T) {
	laser, base := sensor(player.InterfaceLaser, 0), sensor(player.InterfacePosition2D, 0)
	p := newProbe(t, []*player.Device{base, laser})
	both, problem := p.matcher.NewReader(map[string]string{"x": "position.x", "near": "laser.min"}, nil)
	if problem != nil {
		t.Fatal(problem)
	}
	expect := func(values string, isUnsettled bool) {
		t.Helper()
		if got := p.Read(both); string(protocol.JSON(got.Values)) != values || got.IsUnsettled != isUnsettled {
			t.Errorf("got %s in %+v; expected %s, unsettled %v", got.Values, got, values, isUnsettled)
		}
	}
	for step := range 5 {
		p.send(base, float64(step)/10, odometry(1, 0, 0))
		p.send(laser, float64(step)/10, halfCircle(4))
	}
	expect(`{"near":4,"x":1}`, false)
	p.send(base, 0.5, odometry(2, 0, 0))
	expect(`{"near":4,"x":2}`, true)
	p.send(laser, 0.5, halfCircle(3))
	expect(`{"near":3,"x":2}`, false)
}
