package sim

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

// ringWorld returns a world of robots with random sensors, most of which have one ray. Some
// sensors are far from their robot, and outside all that is drawn.
func ringWorld(random *rand.Rand) string {
	pick := func(values ...float64) float64 { return values[random.IntN(len(values))] }
	around := func(limit float64) float64 { return (2*random.Float64() - 1) * limit }
	var b strings.Builder
	fmt.Fprintf(&b, "resolution %g\n", pick(0.01, 0.02, 0.1, 0.5))
	centre := pick(0, 0, 20.48, -300)
	width := pick(0.7, 3, 15)
	for range random.IntN(10) {
		fmt.Fprintf(&b, "model ( pose [ %f %f 0 %f ] size [ %g 0.1 %g ] ranger_return %g )\n",
			centre+around(width), around(width), around(180), pick(0.2, 2, 9), pick(0.1, 1), pick(-1, 0.5, 1))
	}
	for range 12 {
		size := pick(0.1, 0.4, 1.5)
		fmt.Fprintf(&b, "position ( pose [ %f %f 0 %f ] size [ %g %g 0.2 ] ranger ( pose [ 0.02 0 %g %g ]\n",
			centre+around(width), around(width), pick(0, 90, around(180)), size, size, pick(-0.15, -0.05), pick(0, 40))
		spread := pick(0, size/2, 6)
		for i := range 1 + random.IntN(30) {
			extra := ""
			if random.IntN(6) == 0 {
				extra = []string{"noise [ 0.01 0.1 0 ]", "noise [ 0 0.1 0.5 ]", "samples 9", "size [ 0.01 0.01 0.3 ]"}[random.IntN(4)]
			}
			fmt.Fprintf(&b, "sensor ( pose [ %f %f 0 %d ] range [ 0.1 %g ] fov 30 samples 1 %s )\n",
				around(spread), around(spread), i*30, pick(0, 0.3, 2, 2, 5, 12), extra)
		}
		b.WriteString(") )\n")
	}
	return b.String()
}

// dissolveRings makes every sensor measure by itself, and returns the number of rings.
func dissolveRings(w *World) (rings int) {
	for _, m := range w.Robots() {
		r := m.Rangers()[0].ranger
		for _, g := range r.groups {
			if g.ring != nil {
				rings++
			}
		}
		*r = Ranger{model: r.model, sensors: r.sensors, fans: r.fans, random: r.random}
		for i := range r.sensors {
			r.addScanner(i)
		}
	}
	return rings
}

// TestRingsMeasureLikeSingleSensors covers bundles, and also single rays: the worlds have
// more heights than there are sights.
func TestRingsMeasureLikeSingleSensors(t *testing.T) {
	rings := 0
	for seed := range uint64(150) {
		text := ringWorld(rand.New(rand.NewPCG(seed, 0)))
		together, alone := loadText(t, text), loadText(t, text)
		rings += dissolveRings(alone)
		for step := range 12 {
			for _, w := range []*World{together, alone} {
				for i, m := range w.Robots() {
					m.Subscribe()
					m.Rangers()[0].Subscribe()
					m.Position().SetVelocity(0.9, 0, float64(i%3-1))
				}
				w.Step()
			}
			for i, m := range together.Robots() {
				got, want := m.Rangers()[0].ranger, alone.Robots()[i].Rangers()[0].ranger
				for sensor := range want.sensors {
					for j, distance := range want.Ranges(sensor) {
						isSame := math.Float64bits(got.Ranges(sensor)[j]) == math.Float64bits(distance)
						if !isSame || got.Intensities(sensor)[j] != want.Intensities(sensor)[j] {
							t.Fatalf("seed %d, step %d, robot %d, sensor %d: %v/%v in a ring, %v/%v alone", seed, step, i, sensor,
								got.Ranges(sensor), got.Intensities(sensor), want.Ranges(sensor), want.Intensities(sensor))
						}
					}
				}
			}
		}
	}
	if rings < 1000 {
		t.Errorf("only %d rings were compared", rings)
	}
}

func TestRingIsBundledWithoutAllocations(t *testing.T) {
	needVectors(t)
	w := loadText(t, `model ( pose [ 2 0 0 0 ] ) position ( name "r" ranger ( `+strings.Repeat("sensor ( samples 1 range [ 0 5 ] ) ", 12)+") )")
	m := w.Find("r.ranger:0")
	m.Subscribe()
	w.Step()
	w.Step()
	if n := testing.AllocsPerRun(20, w.Step); n > 0 {
		t.Errorf("a step makes %v allocations", n)
	}
	if n := len(w.caster.bundles); n != 2 {
		t.Errorf("twelve rays took %d bundles, expected 2", n)
	}
}
