//go:build !quick

package experiment

import (
	"math"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mathext" // not gonum/stat, which would compile all of gonum's linear algebra
)

// upperQuantile bounds a two-sided 95 % interval.
const upperQuantile = 0.975

// wilsonInterval returns the Wilson score interval of a pass rate, without continuity correction.
func wilsonInterval(passed, runs int) *Interval {
	if runs == 0 {
		return nil
	}
	z := mathext.NormalQuantile(upperQuantile)
	n := float64(runs)
	k := float64(passed)
	centre := (k + z*z/2) / (n + z*z)
	margin := z * math.Sqrt(k*(n-k)/n+z*z/4) / (n + z*z)
	interval := &Interval{centre - margin, centre + margin}
	if passed == 0 { // rounding would miss the exact bound
		interval[0] = 0
	}
	if passed == runs {
		interval[1] = 1
	}
	return interval
}

// estimate returns the mean of a sample, with its interval by Student's t.
func estimate(sample []float64) (e Estimate) {
	if len(sample) == 0 {
		return e
	}
	n := float64(len(sample))
	mean := floats.Sum(sample) / n
	sd := standardDeviation(sample, mean)
	if isFinite(mean) {
		e.Mean = &mean
	}
	if len(sample) < 2 || !isFinite(sd) {
		return e
	}
	margin := upperStudentQuantile(n-1) * (sd / math.Sqrt(n))
	e.SD = &sd
	e.Interval = &Interval{mean - margin, mean + margin}
	return e
}

// standardDeviation returns a sample's standard deviation, by the corrected two-pass algorithm.
func standardDeviation(sample []float64, mean float64) float64 {
	var squares, roundingError float64
	for _, value := range sample {
		deviation := value - mean
		squares += deviation * deviation
		roundingError += deviation
	}
	n := float64(len(sample))
	return math.Sqrt((squares - roundingError*roundingError/n) / (n - 1))
}

// upperStudentQuantile returns the upperQuantile of Student's t distribution.
func upperStudentQuantile(degreesOfFreedom float64) float64 {
	x := mathext.InvRegIncBeta(degreesOfFreedom/2, 0.5, 2*(1-upperQuantile))
	return math.Sqrt(degreesOfFreedom * (1 - x) / x)
}

func isFinite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }
