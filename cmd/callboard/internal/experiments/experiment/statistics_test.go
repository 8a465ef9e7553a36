//go:build !quick

package experiment

import (
	"encoding/json"
	"math"
	"testing"

	"callboard/bridge/robots/judge"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// The values are from SciPy 1.18.1: binomtest(passed, runs).proportion_ci(0.95, "wilson").
func TestWilsonIntervalMatchesSciPy(t *testing.T) {
	for _, c := range []struct {
		passed, runs int
		want         Interval
	}{
		{0, 1, Interval{0, 0.7934506856227626}},
		{1, 1, Interval{0.20654931437723745, 1}},
		{0, 30, Interval{0, 0.11351339317396875}},
		{7, 10, Interval{0.39677814746114526, 0.892208732593699}},
		{29, 30, Interval{0.8332960900859083, 0.9940914096183875}},
		{30, 30, Interval{0.8864866068260312, 1}},
		{4321, 10000, Interval{0.42241886572565823, 0.44183328125307963}},
	} {
		if diff := cmp.Diff(&c.want, wilsonInterval(c.passed, c.runs), cmpopts.EquateApprox(1e-12, 0)); diff != "" {
			t.Errorf("%d of %d: %s", c.passed, c.runs, diff)
		}
	}
}

// The values are from SciPy 1.18.1: t.interval(0.95, n-1, mean, sem).
func TestEstimateMatchesSciPy(t *testing.T) {
	var long []float64
	for i := range 1000 {
		long = append(long, float64(i*i%17))
	}
	for _, c := range []struct {
		sample   []float64
		mean, sd float64
		interval Interval
	}{
		{[]float64{1, 2}, 1.5, 0.7071067811865476, Interval{-4.853102368087347, 7.853102368087347}},
		{[]float64{0.31, 0.29, 0.35}, 0.31666666666666665, 0.03055050463303893, Interval{0.24077500599473145, 0.39255832733860185}},
		{[]float64{0, 0, 0, 1, 7, 2, 0, 0, 3, 12}, 2.5, 4.006938426723769, Interval{-0.36639107535607796, 5.366391075356078}},
		{[]float64{1e9 + 1, 1e9 + 2, 1e9 + 4}, 1000000002.3333334, 1.5275252316519474, Interval{999999998.5387503, 1000000006.1279165}},
		{long, 8.01, 5.6623283163343645, Interval{7.658625996330087, 8.361374003669912}},
	} {
		want := Estimate{&c.mean, &c.sd, &c.interval}
		if diff := cmp.Diff(want, estimate(c.sample), cmpopts.EquateApprox(1e-11, 0)); diff != "" {
			t.Errorf("%d values: %s", len(c.sample), diff)
		}
	}
}

func TestEstimateClaimsOnlyWhatIsKnown(t *testing.T) {
	for want, sample := range map[string][]float64{
		`{"mean":null,"sd":null,"interval":null}`: {math.MaxFloat64, math.MaxFloat64},
		`{"mean":3,"sd":null,"interval":null}`:    {3},
		`{"mean":2,"sd":0,"interval":[2,2]}`:      {2, 2},
	} {
		if got, err := json.Marshal(estimate(sample)); string(got) != want {
			t.Errorf("%v: got %s, %v; want %s", sample, got, err, want)
		}
	}
}

func TestSummaryCountsErrorsApart(t *testing.T) {
	result := func(outcome Outcome, collisions int, v *judge.Statistics) *Result {
		return &Result{Outcome: outcome, Collisions: collisions, Measured: NewMeasured([]judge.Summary{{Name: "v", Statistics: v, Samples: 10}})}
	}
	tally := NewTally(&Result{}, []Measure{{Name: "v"}}, nil, 0)
	tally.Add(result(Pass, 0, &judge.Statistics{Min: -1, Mean: 1, Max: 3, Last: 0, Count: 10}))
	tally.Add(result(Fail, 6, &judge.Statistics{Min: -2, Mean: 2, Max: 7, Last: 5, Count: 5}))
	tally.Add(result(Fail, 3, nil))
	tally.Add(result(Error, 100, &judge.Statistics{Mean: 100, Count: 10}))
	tally.Add(result(Timeout, 100, nil))
	got := tally.Summary()
	want := Summary{
		Runs: 3, Passed: 1, Errors: 2, PassInterval: wilsonInterval(1, 3),
		Collisions: estimate([]float64{0, 6, 3}),
		Distance:   estimate([]float64{0, 0, 0}),
		Eventually: map[string]ArrivalEstimate{},
		Measures: map[string]MeasureEstimate{"v": {
			Estimate: estimate([]float64{1, 2}), Runs: 2, Skipped: new(0.5),
			Min: estimate([]float64{-1, -2}), Max: estimate([]float64{3, 7}), Last: estimate([]float64{0, 5}),
		}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
