//go:build !quick

package experiment

import (
	"math"

	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"
)

// upperQuantile bounds a two-sided 95 % interval.
const upperQuantile = 0.975

// wilsonInterval returns the Wilson score interval of a pass rate, without continuity correction.
func wilsonInterval(passed, runs int) *Interval {
	if runs == 0 {
		return nil
	}
	z := distuv.UnitNormal.Quantile(upperQuantile)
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
	mean, sd := stat.MeanStdDev(sample, nil)
	if isFinite(mean) {
		e.Mean = &mean
	}
	if len(sample) < 2 || !isFinite(sd) {
		return e
	}
	n := float64(len(sample))
	margin := distuv.StudentsT{Sigma: 1, Nu: n - 1}.Quantile(upperQuantile) * stat.StdErr(sd, n)
	e.SD = &sd
	e.Interval = &Interval{mean - margin, mean + margin}
	return e
}

func isFinite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }
