package cmdresults

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// MeasureFlags returns the measures of --measure.
func MeasureFlags(c *cli.Context) (all []judge.Measure, err error) {
	for _, text := range cmdutil.TextsOf(c, "measure") {
		name, expression := cmdclient.Selection(text)
		if slices.ContainsFunc(all, func(m judge.Measure) bool { return m.Name == name }) {
			return nil, cmdutil.Usagef("two measures are named %q, expected different names", name)
		}
		all = append(all, judge.Measure{Name: name, Expression: expression, Robots: cmdutil.TextsOf(c, "robot")})
	}
	return all, nil
}

// CheckPlotFile refuses the value of --plot before the work, not after it.
func CheckPlotFile(name string) error {
	if ending := strings.ToLower(filepath.Ext(name)); ending != ".png" && ending != ".svg" {
		return cmdutil.Usagef("--plot %s, expected a file that ends in .png or .svg", name)
	}
	dir := filepath.Dir(name)
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return fmt.Errorf("--plot %s: there is no directory %s", name, dir)
	}
	return nil
}

// WarmUpFlag returns the flag --warm-up.
func WarmUpFlag(value *cmdutil.FlagValue[time.Duration]) cli.Flag {
	return &cli.GenericFlag{Name: "warm-up", Value: value, Usage: "leave the first `TIME` of each run out of --measure; rules judge the whole run"}
}

// ErrWarmUpWithoutMeasure returns the usage error for --warm-up alone.
func ErrWarmUpWithoutMeasure() error {
	return cmdutil.Usagef("--warm-up needs --measure; rules, distance and collisions cover the whole run")
}

// Fraction is the value of a flag that takes a number from 0 to 1, or a percentage.
func Fraction() *cmdutil.FlagValue[float64] {
	return &cmdutil.FlagValue[float64]{Parse: func(text string) (float64, error) {
		number, percent := strings.CutSuffix(text, "%")
		v, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
		if percent {
			v /= 100
		}
		if err != nil || !(v >= 0 && v <= 1) {
			return 0, errors.New("expected a number from 0 to 1, such as 0.95, or a percentage, such as 95%")
		}
		return v, nil
	}}
}

// MinCoverageFlag returns the flag --min-coverage.
func MinCoverageFlag(value *cmdutil.FlagValue[float64]) cli.Flag {
	return &cli.GenericFlag{Name: "min-coverage", Value: value, Usage: "a rule is an error if it was tested for less than this `SHARE` of any robot's time, from 0 to 1\n(default 0.9 for --never, otherwise none)"}
}

// MinCoverage returns the value of --min-coverage, or nil for the default.
func MinCoverage(value *cmdutil.FlagValue[float64]) *float64 {
	if !value.Given {
		return nil
	}
	return &value.Value
}

// WrongRule shows where a rule or measure is wrong.
func WrongRule(bad *judge.Problem) error {
	return cmdutil.Usagef("--%s: %v", bad.Of, cmdclient.ExplainCondition(protocol.Subscription{Condition: bad.Text}, cmdclient.ClientError(&query.Problem{Problem: bad.Problem})))
}
