package simcmd

import (
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/recordings/chart"
	"callboard/internal/phrase"

	"github.com/urfave/cli/v2"
)

// sweepFlags checks the flags for sweeps and applies them to plan.
func sweepFlags(c *cli.Context, teams []int, plan *experiment.Config) error {
	plan.Teams = teams
	plan.PerRobot = c.Bool("per-robot")
	for _, text := range cmdutil.TextsOf(c, "vary") {
		v, err := experiment.ParseVariable(text)
		if err != nil {
			return cmdutil.Usagef("--vary %q: %v", text, err)
		}
		plan.Vary = append(plan.Vary, v)
	}
	switch {
	case plan.PerRobot && c.Bool("summary"):
		return cmdutil.Usagef("--summary and --per-robot cannot be combined")
	case cmdutil.Quick && c.Bool("summary"):
		return fmt.Errorf("--summary is %w", cmdutil.ErrLeftOut)
	case c.IsSet("plot-x") && !c.IsSet("plot"):
		return cmdutil.Usagef("--plot-x needs --plot FILE")
	case !c.IsSet("plot"):
		return nil
	case cmdutil.Quick:
		return fmt.Errorf("--plot is %w", cmdutil.ErrLeftOut)
	}
	axes := plan.Axes()
	along := plottedAxis(c, axes)
	if along < 0 {
		return unknownAxisError(c.String("plot-x"), axes)
	}
	series := 1.0 // an integer could overflow
	for i, axis := range axes {
		if i != along {
			series *= float64(len(axis.Values))
		}
	}
	if series > chart.MaxSeries {
		return cmdutil.Usagef("--plot would draw %.0f lines against %s; expected at most %d, or --summary --csv and a plot of your own", series, axes[along].Name, chart.MaxSeries)
	}
	return cmdresults.CheckPlotFile(c.String("plot"))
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
		o.tally = experiment.NewTally(r, o.plan.Measures, o.goals, judge.RequiredCoverage(judge.Eventually, o.plan.MinCoverage))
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
	case o.rows.IsTable():
		return o.rows.Add(s, cmdresults.SummaryTableCells(&s, o.plan.Measures, o.goals))
	}
	return o.rows.Add(s, s.Cells(o.plan.Measures, o.goals))
}

// printSummaryLegend explains the table of --summary.
func (o *runReport) printSummaryLegend() {
	o.env.Say(o.env.Stdout, "\nBrackets hold 95 %% confidence intervals.")
	if len(o.goals) > 0 {
		o.env.Say(o.env.Stdout, "A .time is when the last robot met that rule, in s: the mean of the ARRIVED runs, without the NEVER runs.")
	}
	if o.plan.WarmUp > 0 {
		o.env.Say(o.env.Stdout, "Measures leave out the first %g s. The other columns cover the whole run.", o.plan.WarmUp.Seconds())
	}
}

func passRate(s *experiment.Summary) experiment.Estimate {
	return experiment.EstimateShare(s.Passed, s.Runs)
}

// plottedAxis returns the index of the parameter along x: that of --plot-x, or else the first that has
// several values. It returns -1 if --plot-x names no parameter.
func plottedAxis(c *cli.Context, axes []experiment.Variable) int {
	if c.IsSet("plot-x") {
		return slices.IndexFunc(axes, func(axis experiment.Variable) bool { return axis.Name == c.String("plot-x") })
	}
	return max(0, slices.IndexFunc(axes, func(axis experiment.Variable) bool { return len(axis.Values) > 1 }))
}

func unknownAxisError(name string, axes []experiment.Variable) error {
	if len(axes) == 0 {
		return cmdutil.Usagef("--plot-x needs a sweep; add --team or --vary")
	}
	var names []string
	for _, axis := range axes {
		names = append(names, axis.Name)
	}
	return cmdutil.Usagef("--plot-x %q is not a parameter of this sweep; expected %s", name, strings.Join(names, " or "))
}

// sweepChart returns the chart of the summaries.
func (o *runReport) sweepChart() *chart.Sweep {
	c := &chart.Sweep{
		Title: fmt.Sprintf("%s, %s of %g s: means and 95 %% confidence intervals", o.plan.Scenario.Name, phrase.Plural(o.runs, "run"), o.plan.Duration.Seconds()),
		Axis:  "world",
		Ticks: []string{o.plan.Scenario.Name},
	}
	if o.plan.WarmUp > 0 {
		c.Title += fmt.Sprintf("; measures from %g s", o.plan.WarmUp.Seconds())
	}
	axes := o.plan.Axes()
	along := plottedAxis(o.flags, axes)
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
	addPanel(chart.SweepPanel{Name: "collisions per run", NonNegative: true}, func(s *experiment.Summary) experiment.Estimate { return s.Collisions })
	addPanel(chart.SweepPanel{Name: "distance per run (m)", NonNegative: true}, func(s *experiment.Summary) experiment.Estimate { return s.Distance })
	if len(o.rules) > 0 {
		addPanel(chart.SweepPanel{Name: "pass rate", Share: true}, passRate)
	}
	for _, m := range o.plan.Measures {
		addPanel(chart.SweepPanel{Name: m.Name}, func(s *experiment.Summary) experiment.Estimate { return s.Measures[m.Name].Estimate })
	}
	for _, goal := range o.goals {
		timeOf := func(s *experiment.Summary) experiment.Estimate { return s.Eventually[goal].Estimate }
		neverOf := func(s *experiment.Summary) experiment.Estimate { return neverArrived(s.Eventually[goal]) }
		addPanel(chart.SweepPanel{Name: "time (s) of runs that arrived: " + goal, NonNegative: true}, timeOf)
		addPanel(chart.SweepPanel{Name: "share that never arrived: " + goal, Share: true}, neverOf)
	}
	return c
}

// neverArrived returns the share of the runs that never met a goal.
func neverArrived(e experiment.ArrivalEstimate) experiment.Estimate {
	return experiment.EstimateShare(e.Never, e.Runs+e.Never)
}
