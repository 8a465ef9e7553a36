package input

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// A publisher often stutters before it dies. That must not turn its topic into one of events,
// whose last message stays current.
func TestSteadyRateSurvivesAStutter(t *testing.T) {
	var p Period
	for range 40 {
		p.Add(0.05)
	}
	for i, gap := range []float64{0.2, 0.001, 0.001, 0.3, 0.001, 0.15, 0.002, 0.4, 0.001, 0.1} {
		p.Add(gap)
		if !p.steady() {
			t.Fatalf("the rate is no longer steady after %d uneven gaps", i+1)
		}
	}
}

func TestEventsAreSeldomSteady(t *testing.T) {
	var p Period
	for range 1000 {
		p.Add(0.05)
	}
	random := rand.New(rand.NewPCG(1, 2))
	const events = 10_000
	steady := 0
	for range events {
		p.Add(random.ExpFloat64())
		if p.steady() {
			steady++
		}
	}
	if steady > events/20 {
		t.Errorf("%d of %d random events count as steady, want at most 5 %%", steady, events)
	}
}

func TestOneLongGapIsNoPeriod(t *testing.T) {
	var p Period
	p.Add(4)
	if p.Seconds() != 0 {
		t.Errorf("the period is %v s after one gap, want none", p.Seconds())
	}
	p.Add(4)
	if p.Seconds() != 4 {
		t.Errorf("the period is %v s after two gaps, want 4", p.Seconds())
	}
}

func TestOutageIsNoRest(t *testing.T) {
	var p Period
	for _, gaps := range [][]float64{slices.Repeat([]float64{0.1}, 6), {5}, slices.Repeat([]float64{0.1}, 8), slices.Repeat([]float64{0.05, 0.15}, 20), slices.Repeat([]float64{0.1}, 8)} {
		for _, gap := range gaps {
			p.Add(gap)
		}
	}
	if p.rested {
		t.Error("a heartbeat counts as a button, because it had an outage long ago")
	}
}
