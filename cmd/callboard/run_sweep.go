package main

import (
	"fmt"
	"slices"

	"callboard/cmd/callboard/internal/chart"
	"callboard/cmd/callboard/internal/experiment"

	"github.com/urfave/cli/v2"
)

// sweepFlags checks the flags for sweeps and applies them to plan.
func sweepFlags(c *cli.Context, teams []int, plan *experiment.Config) error {
	plan.Teams = teams
	plan.PerRobot = c.Bool("per-robot")
	for _, text := range textsOf(c, "vary") {
		v, err := experiment.ParseVariable(text)
		if err != nil {
			return usagef("--vary %q: %v", text, err)
		}
		plan.Vary = append(plan.Vary, v)
	}
	switch {
	case plan.PerRobot && c.Bool("summary"):
		return usagef("--summary and --per-robot cannot be combined")
	case quick && c.Bool("summary"):
		return fmt.Errorf("--summary is %w", errLeftOut)
	case !c.IsSet("plot"):
		return nil
	case quick:
		return fmt.Errorf("--plot is %w", errLeftOut)
	}
	axes := plan.Axes()
	series := 1.0 // an integer could overflow
	for i, axis := range axes {
		if i != plottedAxis(axes) {
			series *= float64(len(axis.Values))
		}
	}
	if series > chart.MaxSeries {
		return usagef("--plot would draw %.0f lines against %s; expected at most %d, or --summary --csv and a plot of your own", series, axes[plottedAxis(axes)].Name, chart.MaxSeries)
	}
	return checkPlotFile(c.String("plot"))
}

// summarise adds a result to the tally of its combination, after ending the previous one.
func (o *runReport) summarise(r *experiment.Result) error {
	if !o.flags.Bool("summary") && !o.flags.IsSet("plot") {
		return nil
	}
	if o.tally == nil || !o.tally.Covers(r) {
		if err := o.endCombination(); err != nil {
			return err
		}
		o.tally = experiment.NewTally(r, o.plan.Measures)
	}
	o.tally.Add(r)
	return nil
}

func (o *runReport) endCombination() error {
	if o.tally == nil {
		return nil
	}
	s := o.tally.Summary()
	o.tally = nil
	o.summaries = append(o.summaries, s)
	switch {
	case !o.flags.Bool("summary"):
		return nil
	case o.rows.isTable():
		return o.rows.add(s, summaryTableCells(&s, o.plan.Measures))
	}
	return o.rows.add(s, s.Cells(o.plan.Measures))
}

func summaryTableCells(s *experiment.Summary, measures []experiment.Measure) []experiment.Cell {
	cells := append(s.Combination.Cells(),
		heading("runs", s.Runs),
		heading("passed", s.Passed),
		heading("errors", s.Errors),
		heading("pass rate", estimateText(passRate(s), 2)),
		heading("collisions", estimateText(s.Collisions, 1)),
		heading("distance", estimateText(s.Distance, 1)),
	)
	for _, m := range measures {
		e := s.Measures[m.Name]
		cells = append(cells,
			experiment.Cell{Name: m.Name + ".mean", Value: estimateText(e.Estimate, 3)},
			experiment.Cell{Name: m.Name + ".sd", Value: e.SD},
			experiment.Cell{Name: m.Name + experiment.SkippedSuffix, Value: e.Skipped},
		)
	}
	return cells
}

func passRate(s *experiment.Summary) experiment.Estimate {
	if s.Runs == 0 {
		return experiment.Estimate{}
	}
	return experiment.Estimate{Mean: new(float64(s.Passed) / float64(s.Runs)), Interval: s.PassInterval}
}

func estimateText(e experiment.Estimate, decimals int) formatted {
	switch {
	case e.Mean == nil:
		return "-"
	case e.Interval == nil:
		return formatted(fmt.Sprintf("%.*f", decimals, *e.Mean))
	}
	return formatted(fmt.Sprintf("%.*f [%.*f, %.*f]", decimals, *e.Mean, decimals, e.Interval[0], decimals, e.Interval[1]))
}

// plottedAxis returns the index of the parameter along x: the first that has several values.
func plottedAxis(axes []experiment.Variable) int {
	return max(0, slices.IndexFunc(axes, func(axis experiment.Variable) bool { return len(axis.Values) > 1 }))
}

// sweepChart returns the chart of the summaries.
func (o *runReport) sweepChart() *chart.Sweep {
	c := &chart.Sweep{
		Title: fmt.Sprintf("%s, %s of %g s: means and 95 %% confidence intervals", o.plan.Scenario.Name, plural(o.runs, "run"), o.plan.Duration.Seconds()),
		Axis:  "world",
		Ticks: []string{o.plan.Scenario.Name},
	}
	axes := o.plan.Axes()
	along := plottedAxis(axes)
	if len(axes) > 0 {
		c.Axis = axes[along].Name
		c.Ticks = axes[along].Values
	}
	places := make([]chart.SweepPoint, len(o.summaries))
	for i, s := range o.summaries {
		others := slices.Clone(s.Combination)
		if len(axes) > 0 {
			places[i].Tick = slices.Index(c.Ticks, others[along].Value)
			others = slices.Delete(others, along, along+1)
		}
		if !slices.Contains(c.Series, others.String()) {
			c.Series = append(c.Series, others.String())
		}
		places[i].Series = slices.Index(c.Series, others.String())
	}
	addPanel := func(panel chart.SweepPanel, estimateOf func(*experiment.Summary) experiment.Estimate) {
		for i, point := range places {
			if e := estimateOf(&o.summaries[i]); e.Mean != nil {
				point.Mean = *e.Mean
				point.Interval = (*[2]float64)(e.Interval)
				panel.Points = append(panel.Points, point)
			}
		}
		c.Panels = append(c.Panels, panel)
	}
	addPanel(chart.SweepPanel{Name: "collisions per run"}, func(s *experiment.Summary) experiment.Estimate { return s.Collisions })
	addPanel(chart.SweepPanel{Name: "distance per run (m)"}, func(s *experiment.Summary) experiment.Estimate { return s.Distance })
	if len(o.rules) > 0 {
		addPanel(chart.SweepPanel{Name: "pass rate", Share: true}, passRate)
	}
	for _, m := range o.plan.Measures {
		addPanel(chart.SweepPanel{Name: m.Name}, func(s *experiment.Summary) experiment.Estimate { return s.Measures[m.Name].Estimate })
	}
	return c
}
