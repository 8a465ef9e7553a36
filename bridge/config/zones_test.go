package config

import (
	"strings"
	"testing"
)

func TestZonesWhoseEdgesCross(t *testing.T) {
	for name, c := range map[string]struct {
		corners   [][2]float64
		isCrossed bool
	}{
		"row by row":           {[][2]float64{{1.5, -1}, {3.5, -1}, {1.5, 1.2}, {3.6, 1}}, true},
		"without an area":      {[][2]float64{{0, 0}, {2, 0}, {0, 2}, {2, 2}}, true},
		"a vertical edge":      {[][2]float64{{0, 0}, {2, 0}, {1, 1}, {1, -1}}, true},
		"concave":              {[][2]float64{{0, 0}, {4, 0}, {4, 4}, {2, 1}, {0, 4}}, false},
		"closed":               {[][2]float64{{0, 0}, {2, 0}, {2, 2}, {0, 0}}, false},
		"a corner on an edge":  {[][2]float64{{0, 0}, {0.9, 0.3}, {0.9, 1}, {0.3, 0.1}, {0, 1}}, false},
		"a hole behind a slit": {[][2]float64{{0, 0}, {4, 0}, {4, 4}, {0, 4}, {0, 0}, {1, 1}, {1, 2}, {2, 1}, {1, 1}}, false},
	} {
		if crossing := describeCrossing(c.corners); (crossing != "") != c.isCrossed {
			t.Errorf("%s: the crossing is %q", name, crossing)
		}
	}
}

const crossedZones = "[zones]\ndock = [[1.5, -1], [3.5, -1], [1.5, 1.2], [3.6, 1]]\nhall = [[0, 0], [1, 0], [1, 1]]\n"

func TestConfigurationRefusesACrossedZone(t *testing.T) {
	c := Default()
	c.Zones = map[string][][2]float64{"dock": {{0, 0}, {2, 0}, {0, 2}, {2, 2}}}
	k := &checks{c: c}
	k.zones()
	const want = "has edges that cross, from [2, 0] to [0, 2] and from [2, 2] to [0, 0]"
	if err := k.problems.Err(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %v; expected %q", err, want)
	}
}

func TestStoredScenarioLosesOnlyItsCrossedZone(t *testing.T) {
	s, problems := ParseScenario("scenario.toml", []byte("version = 1\n"+crossedZones))
	if problems.Err() != nil || len(problems) != 1 || problems[0].Key != "zones.dock" {
		t.Errorf("the problems are %v; expected a warning of zones.dock", problems)
	}
	if len(s.Zones) != 1 || s.Zones["hall"] == nil {
		t.Errorf("the zones are %v; expected only hall", s.Zones)
	}
}
