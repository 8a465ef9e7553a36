package bench

import (
	"math"
	"strings"
	"testing"
	"time"
)

func TestSimulationOfRings(t *testing.T) {
	v := simValues("none")
	v["sensor"] = "ring"
	got := map[string]float64{}
	if err := runSimulation(t.Context(), v, func(r Result) { got[r.Case+": "+r.Metric] = r.Value }); err != nil {
		t.Fatal(err)
	}
	if got["4 robots, rings of 12 rays, 0.5 m apart: "+simulatedWall] <= 0 {
		t.Errorf("no speed of rings in %v", got)
	}
}

func TestSimulationRefusesSensors(t *testing.T) {
	for sensor, want := range map[string]string{"sonar": "expected scanner or ring", "ring": "--samples"} {
		v := simValues("none")
		v["sensor"] = sensor
		v["samples"] = 16
		if err := runSimulation(t.Context(), v, func(Result) {}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("--sensor %s --samples 16: error %v, expected %q", sensor, err, want)
		}
	}
}

// A swarm that stood still would flatter the simulator.
func TestSwarmMoves(t *testing.T) {
	w, err := crowd{robots: 25, hasRings: true, spacing: 0.5, resolution: 0.02, interval: 100 * time.Millisecond}.load(1)
	if err != nil {
		t.Fatal(err)
	}
	s := newSwarm(w)
	for range 200 {
		s.drive()
		w.Step()
	}
	for _, m := range w.Robots() {
		if at, from := m.Pose(), m.Spec().Pose; math.Hypot(at.X-from.X, at.Y-from.Y) == 0 {
			t.Errorf("%s has not moved", m.Name())
		}
	}
}
