package simcmd

import (
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"

	"github.com/urfave/cli/v2"
)

// sweepFlags checks the flags for sweeps and applies them to plan.
func sweepFlags(env *cmdutil.Env, c *cli.Context, teams []int, plan *experiment.Config) error {
	plan.Teams = teams
	plan.PerRobot = c.Bool("per-robot")
	for _, text := range cmdutil.TextsOf(c, "vary") {
		v, err := experiment.ParseVariable(text)
		if err != nil {
			return cmdutil.Usagef("--vary %q: %v", text, err)
		}
		if warning := v.Warning(); warning != "" {
			env.Say(env.Stderr, "warning: %s", warning)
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
	if len(axes) > 0 {
		if err := cmdresults.CheckLines(series, axes[along].Name); err != nil {
			return err
		}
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

// plottedAxis returns the index of the parameter along x: that of --plot-x, or else the first that has
// several values. It returns -1 if --plot-x names no parameter.
func plottedAxis(c *cli.Context, axes []experiment.Variable) int {
	if c.IsSet("plot-x") {
		return slices.IndexFunc(axes, func(axis experiment.Variable) bool { return axis.Name == c.String("plot-x") })
	}
	return cmdresults.DefaultAxis(axes)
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

// savePlot draws the summaries.
func (o *runReport) savePlot(name string) error {
	plot := cmdresults.SummaryPlot{
		World: o.plan.WorldName(), Runs: o.runs, Duration: o.plan.Duration.Seconds(), WarmUp: o.plan.WarmUp.Seconds(),
		Axes: o.plan.Axes(), Along: plottedAxis(o.flags, o.plan.Axes()), Summaries: o.summaries,
		HasRules: len(o.rules) > 0, Measures: o.plan.Measures, Goals: o.goals, HasUntil: o.plan.Until > 0,
	}
	return plot.Save(name)
}
