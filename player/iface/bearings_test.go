package iface_test

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"callboard/player"
	"callboard/player/iface"
)

// No beam moves, and no obstacle is hidden by a farther one.
func TestEvenBeams(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		bearing := rapid.OneOf(rapid.Float32Range(-7, 7), rapid.SampledFrom([]float32{0, 1, 1e6, float32(math.NaN()), float32(math.Inf(1))}))
		d := iface.LaserDataScanangle{Angles: rapid.SliceOfN(bearing, 0, 20).Draw(t, "angles")}
		d.Ranges = rapid.SliceOfN(rapid.Float32Range(1, 7), len(d.Angles), len(d.Angles)).Draw(t, "ranges")
		from, to, slots := d.EvenBeams(player.RangeLimits{Max: 8})
		if len(slots) > 6300 {
			t.Fatalf("%d slots", len(slots))
		}
		near := func(slot, beam int) bool {
			at := from + (to-from)*float64(slot)/float64(max(len(slots)-1, 1))
			return math.Abs(math.Remainder(at-float64(d.Angles[beam]), 2*math.Pi)) < 0.00101
		}
		for beam, a := range d.Angles {
			covered := !(a <= 1e6)
			for slot, held := range slots {
				if held == beam && !near(slot, beam) {
					t.Fatalf("beam %d moved to slot %d", beam, slot)
				}
				covered = covered || held >= 0 && near(slot, beam) && d.Ranges[held] <= d.Ranges[beam]
			}
			if !covered {
				t.Fatalf("beam %d is lost", beam)
			}
		}
	})
}
