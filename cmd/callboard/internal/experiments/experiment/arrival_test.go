package experiment

import (
	"testing"

	"callboard/bridge/robots/judge"
)

func TestArrivalMeanIsOverTheRunsThatArrived(t *testing.T) {
	tally := NewTally(&Result{}, nil, []string{"dock"}, 0.9)
	add := func(run Outcome, rule judge.Outcome, time *float64) {
		tally.Add(&Result{Outcome: run, Rules: []RuleResult{{Name: "dock", Outcome: rule, Time: time, Coverage: 1}}})
	}
	add(Pass, judge.Pass, new(10.0))
	add(Fail, judge.Pass, new(20.0)) // it broke another rule
	add(Fail, judge.Fail, nil)
	add(Fail, judge.Error, nil)        // the rule was never tested
	add(Error, judge.Pass, new(90.0))  // another rule was never tested
	tally.Add(&Result{Outcome: Error}) // it did not reach its end
	tally.Add(&Result{Outcome: Fail, Rules: []RuleResult{{Name: "dock", Outcome: judge.Fail, Coverage: 0.5}}})
	got := tally.Summary().Eventually["dock"]
	if got.Runs != 3 || got.Never != 1 || got.Mean == nil || *got.Mean != 40 {
		t.Errorf("got %v, want a mean of 40 over 3 runs, and 1 that never arrived", got.cells("dock"))
	}
}
