package cmdresults

import (
	"fmt"
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/recordings/chart"
	"callboard/internal/phrase"
)

// SummaryPlot is the picture of --summary.
type SummaryPlot struct {
	World            string
	Runs             int
	Duration, WarmUp float64 // s; a duration of 0 is unknown
	HasUntil         bool    // a run may have ended before Duration

	Axes      []experiment.Variable // the parameters of the summaries
	Along     int                   // the index of the axis along x
	Summaries []experiment.Summary

	Categories []string // the axes whose values are names, such as the numbers of experiments

	HasRules bool
	Measures []experiment.Measure
	Goals    []string
}

// DefaultAxis returns the index of the first parameter that has several values, or else 0.
func DefaultAxis(axes []experiment.Variable) int {
	return max(0, slices.IndexFunc(axes, func(axis experiment.Variable) bool { return len(axis.Values) > 1 }))
}

// CheckLines refuses a plot against an axis with more lines than can be told apart.
func CheckLines(lines float64, axis string) error {
	if lines > chart.MaxSeries {
		return cmdutil.Usagef("--plot would draw %.0f lines against %s; expected at most %d, or --summary --csv and a plot of your own", lines, axis, chart.MaxSeries)
	}
	return nil
}

// Save writes the picture.
func (p *SummaryPlot) Save(name string) error {
	c := &chart.Sweep{Title: p.title(), Axis: "world", Ticks: []string{p.World}}
	if len(p.Axes) > 0 {
		c.Axis = p.Axes[p.Along].Name
		c.Ticks = p.Axes[p.Along].Values
		c.IsCategorical = slices.Contains(p.Categories, c.Axis)
	}
	places := make([]chart.SweepPoint, len(p.Summaries))
	for i, s := range p.Summaries {
		if len(p.Axes) > 0 {
			places[i].Tick = slices.Index(c.Ticks, s.Combination.Value(c.Axis))
		}
		series := s.Combination.Without(c.Axis).String()
		if !slices.Contains(c.Series, series) {
			c.Series = append(c.Series, series)
		}
		places[i].Series = slices.Index(c.Series, series)
	}
	if err := CheckLines(float64(len(c.Series)), c.Axis); err != nil {
		return err
	}
	c.Panels = p.panels(places)
	if err := c.Save(name); err != nil {
		return fmt.Errorf("--plot: %w", err)
	}
	return nil
}

func (p *SummaryPlot) title() string {
	title := phrase.Plural(p.Runs, "run")
	if p.World != "" {
		title = p.World + ", " + title
	}
	if p.Duration > 0 && p.HasUntil {
		title += fmt.Sprintf(" of up to %g s", p.Duration)
	} else if p.Duration > 0 {
		title += fmt.Sprintf(" of %g s", p.Duration)
	}
	title += ": means and 95 % confidence intervals"
	if p.WarmUp > 0 {
		title += fmt.Sprintf("; measures from %g s", p.WarmUp)
	}
	return title
}

// panels takes the tick and the series of each summary.
func (p *SummaryPlot) panels(places []chart.SweepPoint) (panels []chart.SweepPanel) {
	addPanel := func(panel chart.SweepPanel, estimateOf func(*experiment.Summary) experiment.Estimate) {
		for i, point := range places {
			if e := estimateOf(&p.Summaries[i]); e.Mean != nil {
				point.Mean = *e.Mean
				point.Interval = (*[2]float64)(e.Interval)
				panel.Points = append(panel.Points, point)
			}
		}
		panels = append(panels, panel)
	}
	addPanel(chart.SweepPanel{Name: "collisions per run", NonNegative: true}, func(s *experiment.Summary) experiment.Estimate { return s.Collisions })
	addPanel(chart.SweepPanel{Name: "distance per run (m)", NonNegative: true}, func(s *experiment.Summary) experiment.Estimate { return s.Distance })
	if p.HasRules {
		addPanel(chart.SweepPanel{Name: "pass rate", Share: true}, passRate)
	}
	for _, m := range p.Measures {
		addPanel(chart.SweepPanel{Name: m.Name}, func(s *experiment.Summary) experiment.Estimate { return s.Measures[m.Name].Estimate })
		for _, statistic := range experiment.RunStatistics {
			addPanel(chart.SweepPanel{Name: m.Name + statistic.Suffix}, func(s *experiment.Summary) experiment.Estimate { return statistic.Of(s.Measures[m.Name]) })
		}
	}
	for _, goal := range p.Goals {
		timeOf := func(s *experiment.Summary) experiment.Estimate { return s.Eventually[goal].Estimate }
		neverOf := func(s *experiment.Summary) experiment.Estimate { return neverArrived(s.Eventually[goal]) }
		addPanel(chart.SweepPanel{Name: "time (s) of runs that arrived: " + goal, NonNegative: true}, timeOf)
		addPanel(chart.SweepPanel{Name: "share that never arrived: " + goal, Share: true}, neverOf)
	}
	return panels
}

// neverArrived returns the share of the runs that never met a goal.
func neverArrived(e experiment.ArrivalEstimate) experiment.Estimate {
	return experiment.EstimateShare(e.Never, e.Runs+e.Never)
}

func passRate(s *experiment.Summary) experiment.Estimate {
	return experiment.EstimateShare(s.Passed, s.Runs)
}
