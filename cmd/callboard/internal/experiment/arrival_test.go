package experiment

import (
	"testing"

	"callboard/subscribe/query"
)

func TestArrivalMeanIsOverTheRunsThatArrived(t *testing.T) {
	tally := NewTally(&Result{}, nil, []string{"dock"})
	add := func(run Outcome, rule query.Outcome, time *float64) {
		tally.Add(&Result{Outcome: run, Rules: []RuleResult{{Name: "dock", Outcome: rule, Time: time}}})
	}
	add(Pass, query.Pass, new(10.0))
	add(Fail, query.Pass, new(20.0)) // it broke another rule
	add(Fail, query.Fail, nil)
	add(Fail, query.Error, nil)       // the rule was never tested
	add(Error, query.Pass, new(90.0)) // the run was not judged
	got := tally.Summary().Eventually["dock"]
	if got.Runs != 2 || got.Never != 1 || got.Mean == nil || *got.Mean != 15 {
		t.Errorf("got %v, want a mean of 15 over 2 runs, and 1 that never arrived", got.cells("dock"))
	}
}
