package selector

import (
	"math"
	"testing"

	"callboard/bridge/overlay/api"
)

// TestCanMeet: a requirement is out of the question only where that is certain.
func TestCanMeet(t *testing.T) {
	inf := math.Inf(1)
	r := &api.Advertisement{Robot: "r1", World: "cave", Devices: []string{"ranger:0", "position2d:0"}, Bounds: []api.Bound{{Name: "laser.min", Lo: -inf, Hi: 8}, {Name: "index", Lo: 0, Hi: 0}}}
	unknown := &api.Advertisement{Robot: "r2"}
	for _, c := range []struct {
		q             api.Requirement
		met, unknowns bool
	}{
		{api.Requirement{Name: "laser.min", Lo: -inf, Hi: 1}, true, true},
		{api.Requirement{Name: "laser.min", Lo: 8, Hi: inf}, true, true},
		{api.Requirement{Name: "laser.min", Lo: 8.1, Hi: inf}, false, true},
		{api.Requirement{Name: "laser.bearing", Lo: 99, Hi: inf}, true, true},
		{api.Requirement{Name: "index", Lo: 1, Hi: 1}, false, true},
		{api.Requirement{Name: "robot", Texts: []string{"r1", "r7"}}, true, false},
		{api.Requirement{Name: "robot", Texts: []string{"r3"}}, false, false},
		{api.Requirement{Name: "robot", Texts: []string{}}, false, false},
		{api.Requirement{Name: "world", Texts: []string{"office"}}, false, true},
		{api.Requirement{Name: "world", Texts: []string{""}}, true, true},
		{api.Requirement{Name: "interface", Texts: []string{"laser"}}, false, true},
		{api.Requirement{Name: "interface", Texts: []string{"sonar", "ranger"}}, true, true},
		{api.Requirement{Name: "weather", Texts: []string{"fine"}}, true, true},
	} {
		if canMeet(r, &c.q) != c.met {
			t.Errorf("%+v: %v", c.q, !c.met)
		}
		if canMeet(unknown, &c.q) != c.unknowns {
			t.Errorf("%+v of a robot of which nothing is known: %v", c.q, !c.unknowns)
		}
	}
}
