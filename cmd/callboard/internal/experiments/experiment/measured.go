package experiment

import (
	"fmt"
	"slices"

	"callboard/bridge/robots/judge"
	"callboard/internal/phrase"
	"callboard/internal/sorting"
	"callboard/subscribe"
)

// Measured holds the measures of a run or a robot, by name.
type Measured struct {
	Measures map[string]*judge.Statistics `json:"measures"` // nil for a measure without values
	Samples  map[string]int64             `json:"-"`        // those that were skipped included
}

// NewMeasured returns the measures of a verdict.
func NewMeasured(summaries []judge.Summary) Measured {
	m := Measured{Measures: map[string]*judge.Statistics{}, Samples: map[string]int64{}}
	for _, s := range summaries {
		m.Measures[s.Name] = s.Statistics
		m.Samples[s.Name] = s.Samples
	}
	return m
}

// ValueCells returns four cells for each measure. They are empty if it had no value.
func (m *Measured) ValueCells(measures []Measure) (cells []Cell) {
	for _, measure := range measures {
		var values [4]*float64
		if s := m.Measures[measure.Name]; s != nil {
			values = [4]*float64{&s.Min, &s.Mean, &s.Max, &s.Last}
		}
		for i, suffix := range [4]string{".min", ".mean", ".max", ".last"} {
			cells = append(cells, Cell{measure.Name + suffix, values[i]})
		}
	}
	return cells
}

// SkippedSuffix ends the name of the column with the share of a measure's samples that were skipped.
const SkippedSuffix = ".skipped"

// SkippedCells returns a cell for each measure. It is empty if there was no sample.
func (m *Measured) SkippedCells(measures []Measure) (cells []Cell) {
	for _, measure := range measures {
		var share *float64
		if s := m.Measures[measure.Name]; s != nil {
			share = &s.Skipped
		} else if m.Samples[measure.Name] > 0 {
			share = new(1.0)
		}
		cells = append(cells, Cell{measure.Name + SkippedSuffix, share})
	}
	return cells
}

// MeasureWarnings lists the measures that were blind, or could not always be evaluated.
func MeasureWarnings(summaries []judge.Summary) (all []string) {
	for _, s := range summaries {
		if s.Failure != "" {
			all = append(all, fmt.Sprintf("measure %q skipped values that could not be evaluated: %s", s.Name, s.Failure))
		}
		if s.Coverage == nil {
			continue
		}
		for _, cause := range s.Coverage.Causes() {
			all = append(all, fmt.Sprintf("measure %q was blind: %s", s.Name, cause))
		}
	}
	return all
}

// NoValueWarning returns the warning about a measure whose result is empty.
func NoValueWarning(name string) string {
	return fmt.Sprintf("measure %q never had a finite numeric value", name)
}

// RobotResult is one robot's part of a run.
type RobotResult struct {
	Robot      string   `json:"robot"`
	Distance   *float64 `json:"distance"`   // m; nil for a robot that is only published, or recorded without a position
	Collisions *int     `json:"collisions"` // likewise
	Measured
	// Eventually has the time in s at which each such rule first held; nil if it never did.
	Eventually map[string]*float64 `json:"eventually"`
}

// NewRobotResult returns a robot's part of a verdict on rules, without its distance and collisions.
func NewRobotResult(v judge.RobotVerdict, rules []judge.Result) RobotResult {
	r := RobotResult{Robot: v.Name, Measured: NewMeasured(v.Measures), Eventually: map[string]*float64{}}
	for _, result := range rules {
		if result.Rule.Expect != judge.Eventually {
			continue
		}
		r.Eventually[result.Rule.Name] = nil
		if at, held := v.FirstHeld[result.Rule.Name]; held {
			r.Eventually[result.Rule.Name] = &at
		}
	}
	return r
}

// SortRobots sorts results by name, r2 before r10.
func SortRobots(all []RobotResult) {
	sorting.SortFunc(all, func(a, b RobotResult) int { return phrase.Compare(a.Robot, b.Robot) })
}

// Cells returns the robot's columns for the measures and rules of its run.
func (r *RobotResult) Cells(measures []Measure, rules []judge.Rule) []Cell {
	cells := []Cell{{"robot", r.Robot}, {"distance", r.Distance}, {"collisions", r.Collisions}}
	cells = slices.Concat(cells, r.ValueCells(measures), r.SkippedCells(measures))
	for _, rule := range rules {
		if rule.Expect == judge.Eventually {
			cells = append(cells, Cell{rule.Name + timeSuffix, r.Eventually[rule.Name]})
		}
	}
	return cells
}

// robotResults returns the results of the selected robots of a trial that has ended.
func (t *trial) robotResults(v judge.Verdict) (all []RobotResult) {
	judged := map[string]judge.RobotVerdict{}
	for _, robot := range v.Robots {
		judged[robot.Name] = robot
	}
	for i, name := range t.robotNames() {
		if !subscribe.MatchesAny(t.config.Robots, name) {
			continue
		}
		r := NewRobotResult(judged[name], v.Rules)
		r.Robot = name // the verdict is empty without rules and measures
		if isSimulated := i < len(t.robots); isSimulated {
			r.Distance = new(Millimetres(t.robots[i].Distance))
			r.Collisions = &t.robots[i].Collisions
		}
		all = append(all, r)
	}
	SortRobots(all)
	return all
}
