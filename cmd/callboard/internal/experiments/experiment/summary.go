package experiment

import "slices"

// Summary describes the runs of one combination. Only Errors counts those that were not judged.
type Summary struct {
	World        string                     `json:"world"`
	Parameters   map[string]any             `json:"parameters"`
	Combination  Combination                `json:"-"`
	Runs         int                        `json:"runs"`
	Passed       int                        `json:"passed"`
	Errors       int                        `json:"errors"`        // timeouts included
	PassInterval *Interval                  `json:"pass_interval"` // nil without runs
	Collisions   Estimate                   `json:"collisions"`
	Distance     Estimate                   `json:"distance"`
	Measures     map[string]MeasureEstimate `json:"measures"`
	Eventually   map[string]ArrivalEstimate `json:"eventually"` // by rule
}

// Interval is a 95 % confidence interval: its lower and its upper bound.
type Interval [2]float64

// Estimate describes a value that differs from run to run. A number that is not finite is nil.
type Estimate struct {
	Mean     *float64  `json:"mean"`     // nil without runs
	SD       *float64  `json:"sd"`       // of the sample; nil with fewer than two runs
	Interval *Interval `json:"interval"` // of the mean; likewise
}

// EstimateShare returns the share that count has of runs, with its Wilson interval.
func EstimateShare(count, runs int) Estimate {
	if runs == 0 {
		return Estimate{}
	}
	return Estimate{Mean: new(float64(count) / float64(runs)), Interval: wilsonInterval(count, runs)}
}

// MeasureEstimate describes the means that a measure had in each run.
type MeasureEstimate struct {
	Estimate
	Runs    int      `json:"runs"`    // in which it had a value
	Skipped *float64 `json:"skipped"` // share of the samples of all runs; nil without samples

	// These describe each run's own min, max and last.
	Min  Estimate `json:"min"`
	Max  Estimate `json:"max"`
	Last Estimate `json:"last"`
}

// RunStatistic is a value that a measure has in each run, beside its mean.
type RunStatistic struct {
	Suffix string // of the measure's name
	Of     func(MeasureEstimate) Estimate
}

// RunStatistics lists them in the order of their columns.
var RunStatistics = []RunStatistic{
	{".min", func(e MeasureEstimate) Estimate { return e.Min }},
	{".max", func(e MeasureEstimate) Estimate { return e.Max }},
	{".last", func(e MeasureEstimate) Estimate { return e.Last }},
}

// Tally collects the runs of one combination.
type Tally struct {
	summary    Summary
	collisions []float64
	distances  []float64
	measures   []measureTally
	arrivals   []arrivalTally
}

type measureTally struct {
	name                         string
	means, minima, maxima, lasts []float64 // by run
	samples, counted             int64
}

// NewTally returns an empty tally for the combination of a result. goals names the Eventually rules.
func NewTally(r *Result, measures []Measure, goals []string, minCoverage float64) *Tally {
	t := &Tally{summary: Summary{World: r.World, Parameters: r.Parameters, Combination: r.Combination}}
	for _, m := range measures {
		t.measures = append(t.measures, measureTally{name: m.Name})
	}
	for _, goal := range goals {
		t.arrivals = append(t.arrivals, arrivalTally{goal: goal, minCoverage: minCoverage})
	}
	return t
}

// Covers reports whether a result has the tally's combination.
func (t *Tally) Covers(r *Result) bool { return slices.Equal(t.summary.Combination, r.Combination) }

// Add counts a result.
func (t *Tally) Add(r *Result) {
	for i := range t.arrivals { // another rule's error says nothing about the goal
		t.arrivals[i].add(r.Rules)
	}
	if !r.Judged() {
		t.summary.Errors++
		return
	}
	t.summary.Runs++
	if r.Outcome == Pass {
		t.summary.Passed++
	}
	t.collisions = append(t.collisions, float64(r.Collisions))
	t.distances = append(t.distances, r.Distance)
	for i := range t.measures {
		m := &t.measures[i]
		m.samples += r.Samples[m.name]
		if s := r.Measures[m.name]; s != nil {
			m.means = append(m.means, s.Mean)
			m.minima = append(m.minima, s.Min)
			m.maxima = append(m.maxima, s.Max)
			m.lasts = append(m.lasts, s.Last)
			m.counted += s.Count
		}
	}
}

// Summary returns the statistics of the results so far.
func (t *Tally) Summary() Summary {
	s := t.summary
	s.PassInterval = wilsonInterval(s.Passed, s.Runs)
	s.Collisions = estimate(t.collisions)
	s.Distance = estimate(t.distances)
	s.Measures = map[string]MeasureEstimate{}
	for _, m := range t.measures {
		e := MeasureEstimate{Estimate: estimate(m.means), Runs: len(m.means), Min: estimate(m.minima), Max: estimate(m.maxima), Last: estimate(m.lasts)}
		if m.samples > 0 {
			e.Skipped = new(float64(m.samples-m.counted) / float64(m.samples))
		}
		s.Measures[m.name] = e
	}
	s.Eventually = map[string]ArrivalEstimate{}
	for _, arrivals := range t.arrivals {
		s.Eventually[arrivals.goal] = arrivals.estimate()
	}
	return s
}

// Cells returns the columns of a summary in CSV.
func (s *Summary) Cells(measures []Measure, goals []string) []Cell {
	counts := []Cell{{"runs", s.Runs}, {"passed", s.Passed}, {"errors", s.Errors}}
	cells := slices.Concat([]Cell{{"world", s.World}}, s.Combination.Cells(), counts, s.PassInterval.cells("pass_interval"))
	cells = slices.Concat(cells, s.Collisions.cells("collisions"), s.Distance.cells("distance"))
	for _, m := range measures {
		name := m.Name
		if name == "collisions" || name == "distance" { // the simulator's values have these columns
			name = "measures." + name
		}
		e := s.Measures[m.Name]
		cells = append(cells, e.cells(name)...)
		cells = append(cells, Cell{name + ".runs", e.Runs}, Cell{name + SkippedSuffix, e.Skipped})
	}
	for _, goal := range goals {
		cells = append(cells, s.Eventually[goal].cells(goal)...)
	}
	for _, m := range measures { // last, because scripts may count the columns
		for _, statistic := range RunStatistics {
			cells = append(cells, statistic.Of(s.Measures[m.Name]).cells(m.Name+statistic.Suffix)...)
		}
	}
	return cells
}

func (e Estimate) cells(name string) []Cell {
	return append([]Cell{{name + ".mean", e.Mean}, {name + ".sd", e.SD}}, e.Interval.cells(name+".interval")...)
}

func (i *Interval) cells(name string) []Cell {
	if i == nil {
		return []Cell{{Name: name + ".low"}, {Name: name + ".high"}}
	}
	return []Cell{{name + ".low", i[0]}, {name + ".high", i[1]}}
}
