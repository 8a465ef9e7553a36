package experiment

import (
	"callboard/bridge/robots/judge"
)

// timeSuffix ends the name of the column with the time at which an Eventually rule was met.
const timeSuffix = ".time"

// Goals returns the names of the Eventually rules.
func Goals(rules []judge.Rule) (names []string) {
	for _, rule := range rules {
		if rule.Expect == judge.Eventually {
			names = append(names, rule.Name)
		}
	}
	return names
}

// arrivalTime returns the time in s at which the last robot met an Eventually rule. It returns
// nil for any other rule, and for one that did not pass.
func arrivalTime(v judge.Verdict, result judge.Result) (latest *float64) {
	if result.Outcome != judge.Pass {
		return nil
	}
	for _, robot := range v.Robots {
		at, held := robot.FirstHeld[result.Rule.Name]
		if held && (latest == nil || at > *latest) {
			latest = &at
		}
	}
	return latest
}

// findRule returns the result of a rule. It is empty if the run did not reach its end.
func findRule(results []RuleResult, name string) RuleResult {
	for _, result := range results {
		if result.Name == name {
			return result
		}
	}
	return RuleResult{}
}

// ArrivalCells returns the time of each goal in one run. A cell is empty unless its rule passed.
func ArrivalCells(goals []string, results []RuleResult) (cells []Cell) {
	for _, goal := range goals {
		cells = append(cells, Cell{goal + timeSuffix, findRule(results, goal).Time})
	}
	return cells
}

// ArrivalEstimate describes the time in s at which runs met an Eventually rule. Neither count
// includes a run in which the rule had too little coverage.
type ArrivalEstimate struct {
	Estimate     // of the runs that arrived
	Runs     int `json:"runs"`  // in which the rule held for each robot
	Never    int `json:"never"` // runs in which it did not
}

// arrivalTally collects the results of one Eventually rule.
type arrivalTally struct {
	goal        string
	minCoverage float64
	times       []float64
	never       int
}

func (t *arrivalTally) add(results []RuleResult) {
	switch result := findRule(results, t.goal); {
	case result.Time != nil:
		t.times = append(t.times, *result.Time)
	case result.Outcome == judge.Fail && result.Coverage >= t.minCoverage: // with less, an arrival would not count either
		t.never++
	}
}

func (t *arrivalTally) estimate() ArrivalEstimate {
	return ArrivalEstimate{Estimate: estimate(t.times), Runs: len(t.times), Never: t.never}
}

func (e ArrivalEstimate) cells(goal string) []Cell {
	name := goal + timeSuffix
	return append(e.Estimate.cells(name), Cell{name + ".runs", e.Runs}, Cell{name + ".never", e.Never})
}
