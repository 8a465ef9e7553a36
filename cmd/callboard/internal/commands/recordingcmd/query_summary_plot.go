package recordingcmd

import (
	"cmp"
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/sorting"
)

// saveSummaryPlot draws the summary of rules and measures, if a picture is asked for.
func (q *querier) saveSummaryPlot() error {
	m := q.measures
	if m.plot == "" {
		return nil
	}
	groups := q.groupRows()
	plot := cmdresults.SummaryPlot{
		World: groups[0].world, Duration: m.study.duration(), WarmUp: q.warmUp.Seconds(),
		HasRules: m.showsPasses(), Measures: m.asked, Goals: experiment.Goals(m.rules), HasUntil: m.study.hasUntil(),
	}
	differences := differingKeys(groups)
	runs := map[recordedRunKey]bool{}
	for _, g := range groups {
		s := q.summarise(g)
		s.Combination = slices.Concat(g.combination, combinationOf(differences, g.keyValues()))
		plot.Summaries = append(plot.Summaries, s)
		for _, row := range g.rows {
			runs[recordedRunKey{row.File, row.World, *cmp.Or(row.Trial, new(0))}] = true
		}
	}
	if slices.Contains(differences, "world") {
		plot.World = ""
	}
	plot.Runs = len(runs)
	plot.Categories = differences
	plot.Axes = q.plottedAxes(plot.Summaries)
	plot.Along = cmdresults.DefaultAxis(plot.Axes)
	return plot.Save(m.plot)
}

// recordedRunKey is the same for the rows of one run's robots.
type recordedRunKey struct {
	file, world string
	trial       int
}

// keyValues returns what tells groups apart, beside their parameters.
func (g *rowGroup) keyValues() map[string]any {
	return map[string]any{experimentColumn: experimentCell(g.experiment).Value, "world": g.world, "robot": g.robot}
}

// differingKeys returns the names of the keyValues in which groups differ. A plot treats them as parameters.
func differingKeys(groups []*rowGroup) (names []string) {
	first := groups[0].keyValues()
	for _, name := range []string{experimentColumn, "world", "robot"} {
		if slices.ContainsFunc(groups, func(g *rowGroup) bool { return g.keyValues()[name] != first[name] }) {
			names = append(names, name)
		}
	}
	return names
}

// plottedAxes returns the parameters of the summaries, with the values that they have.
func (q *querier) plottedAxes(summaries []experiment.Summary) (axes []experiment.Variable) {
	for i, parameter := range summaries[0].Combination {
		axis := experiment.Variable{Name: parameter.Name}
		for _, s := range summaries {
			if value := s.Combination[i].Value; !slices.Contains(axis.Values, value) {
				axis.Values = append(axis.Values, value)
			}
		}
		sorting.SortStableFunc(axis.Values, func(a, b string) int { return q.parameters.axes.compareValues(axis.Name, a, b) })
		axes = append(axes, axis)
	}
	return axes
}
