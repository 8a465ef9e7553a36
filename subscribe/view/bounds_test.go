package view

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"callboard/player/iface"
)

func TestBoundsEqualThoseOfPlainComparisons(t *testing.T) {
	number := rapid.OneOf(rapid.Float64(), rapid.SampledFrom([]float64{0, math.Inf(1), math.Inf(-1)}))
	rapid.Check(t, func(t *rapid.T) {
		ranges := rapid.SliceOfN(number, 1, 20).Draw(t, "ranges")
		limit := number.Draw(t, "limit")
		if least, greatest := boundsOf(ranges); least != slices.Min(ranges) || greatest != slices.Max(ranges) {
			t.Errorf("the bounds are %v and %v", least, greatest)
		}
		if got, want := leastOf(limit, ranges), min(limit, slices.Min(ranges)); got != want {
			t.Errorf("the least is %v, want %v", got, want)
		}
	})
}

// BenchmarkNoisyScans has too many different scans for the processor to learn them.
func BenchmarkNoisyScans(b *testing.B) {
	random := rand.New(rand.NewPCG(1, 1))
	scans := make([]iface.LaserData, 500)
	for i := range scans {
		scans[i] = iface.LaserData{MinAngle: -math.Pi / 2, MaxAngle: math.Pi / 2, MaxRange: 8}
		for beam := range 181 {
			distance := 3 + math.Sin(float64(beam+i)/30) + random.NormFloat64()/50
			scans[i].Ranges = append(scans[i].Ranges, float32(distance))
		}
	}
	var l Laser
	for i := 0; b.Loop(); i++ {
		l.readLaser(&scans[i%len(scans)])
	}
}
