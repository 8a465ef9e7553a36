package sim

import "golang.org/x/sys/cpu"

// vectors reports whether the processor takes rays eight at a time.
var vectors = cpu.X86.HasAVX2

// splats are the constants of the assembly code, in every lane.
type splats struct {
	zero, one, last, side, blank, bias [lanes]int32
	one64, side64                      [lanes / 2]float64
	sign64, abs64                      [lanes / 2]uint64
}

var splat splats

func init() {
	s := &splat
	for i := range lanes {
		s.zero[i], s.one[i], s.last[i], s.side[i], s.blank[i], s.bias[i] = 0, 1, regionMask, side, slotBlank, 127
		s.one64[i/2], s.side64[i/2], s.sign64[i/2], s.abs64[i/2] = 1, side, 1<<63, 1<<63-1
	}
}

// castBundles follows the bundles in all to their ends, and stores their results. It returns
// those with an intensity of NaN. going and some are scratch lists as long as all.
//
// Each pass does one step for all listed bundles, so the processor overlaps their work and
// has few branches to predict.
func castBundles(f *field, all, going, some []int32) []int32 {
	n := setBundles(f, all, going)
	for {
		if n = moveBundles(f, going[:n], going); n == 0 {
			return some[:storeResults(f, all, some)]
		}
		for k := beginLeaps(f, going[:n], some); k > 0; {
			k = crossBorder(f, some[:k], some)
		}
		searchRows(f, some[:enterRegions(f, going[:n], some)], some)
	}
}

// A pass works on the bundles listed in from, lists some of them in to, and returns their count.

// setBundles is caster.set and caster.leave. It lists the bundles that have steps to go.
//
//go:noescape
func setBundles(f *field, from, to []int32) int

// moveBundles is ray.move. It lists the bundles that go on.
//
//go:noescape
func moveBundles(f *field, from, to []int32) int

// beginLeaps finds the next borders. It lists the bundles with a ray in an empty region.
//
//go:noescape
func beginLeaps(f *field, from, to []int32) int

// crossBorder moves those rays to the next region, and lists bundles as beginLeaps does.
//
//go:noescape
func crossBorder(f *field, from, to []int32) int

// enterRegions finds the steps out of the region. It lists the bundles that may hit something.
//
//go:noescape
func enterRegions(f *field, from, to []int32) int

// searchRows is walk.find. It lists the bundles that go on.
//
//go:noescape
func searchRows(f *field, from, to []int32) int

// storeResults is caster.result. It lists the bundles with an intensity of NaN.
//
//go:noescape
func storeResults(f *field, from, to []int32) int
