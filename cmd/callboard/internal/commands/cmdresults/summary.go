package cmdresults

import (
	"fmt"
	"math"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
)

// SummaryTableCells returns the columns of --summary in a table.
func SummaryTableCells(s *experiment.Summary, measures []experiment.Measure, goals []string) []experiment.Cell {
	cells := append(s.Combination.Cells(),
		Heading("runs", s.Runs),
		Heading("passed", s.Passed),
		Heading("errors", s.Errors),
		Heading("pass rate", PassRateText(s)),
		Heading("collisions", estimateText(s.Collisions, 1)),
		Heading("distance", estimateText(s.Distance, 1)),
	)
	for _, m := range measures {
		e := s.Measures[m.Name]
		cells = append(cells,
			experiment.Cell{Name: m.Name + ".mean", Value: estimateText(e.Estimate, 3)},
			experiment.Cell{Name: m.Name + ".sd", Value: e.SD},
		)
		for _, statistic := range experiment.RunStatistics {
			cells = append(cells, experiment.Cell{Name: m.Name + statistic.Suffix, Value: estimateText(statistic.Of(e), 3)})
		}
		cells = append(cells, experiment.Cell{Name: m.Name + experiment.SkippedSuffix, Value: e.Skipped})
	}
	for _, goal := range goals {
		e := s.Eventually[goal]
		cells = append(cells,
			experiment.Cell{Name: goal + ".time", Value: estimateText(e.Estimate, 2)},
			Heading("arrived", e.Runs),
			Heading("never", e.Never),
		)
	}
	return cells
}

// PrintSummaryLegend explains the table of --summary.
func PrintSummaryLegend(env *cmdutil.Env, measures []experiment.Measure, goals []string, warmUp time.Duration) {
	env.Say(env.Stdout, "\nBrackets hold 95 %% confidence intervals.")
	if len(measures) > 0 {
		env.Say(env.Stdout, "A .min, .max or .last is the mean of the runs' own values.")
	}
	if len(goals) > 0 {
		env.Say(env.Stdout, "A .time is when the last robot met that rule, in s: the mean of the ARRIVED runs, without the NEVER runs.")
	}
	if warmUp > 0 {
		env.Say(env.Stdout, "Measures leave out the first %g s. The other columns cover the whole run.", warmUp.Seconds())
	}
}

// PassRateText rounds the pass rate, to 1 only if all runs passed and to 0 only if none did.
func PassRateText(s *experiment.Summary) Formatted {
	e := experiment.EstimateShare(s.Passed, s.Runs)
	if s.Passed > 0 && s.Passed < s.Runs {
		e.Mean = new(float64(RoundedPercent(s.Passed, s.Runs)) / 100)
		e.Interval = &experiment.Interval{min(e.Interval[0], *e.Mean), max(e.Interval[1], *e.Mean)}
	}
	return estimateText(e, 2)
}

const mostDecimals = 3

func estimateText(e experiment.Estimate, decimals int) Formatted {
	switch {
	case e.Mean == nil:
		return "-"
	case e.Interval == nil:
		return Formatted(fmt.Sprintf("%.*f", decimals, *e.Mean))
	}
	width := e.Interval[1] - e.Interval[0]
	for decimals < mostDecimals && width > 0.001 && width < 5*math.Pow10(-decimals) { // rounding would hide the interval
		decimals++
	}
	return Formatted(fmt.Sprintf("%.*f [%.*f, %.*f]", decimals, *e.Mean, decimals, e.Interval[0], decimals, e.Interval[1]))
}

// RoundedPercent returns the share that count has of all. Only all is 100, and only none is 0.
func RoundedPercent(count, all int) int {
	if count == 0 || count == all {
		return 100 * count / all
	}
	return min(max((200*count+all)/(2*all), 1), 99)
}
