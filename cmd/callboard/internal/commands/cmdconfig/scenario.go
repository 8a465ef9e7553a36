package cmdconfig

import (
	"errors"
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/setup"
	"callboard/internal/problem"

	"github.com/urfave/cli/v2"
)

// ConfigFiles returns the values of --config. An empty value names no file.
func ConfigFiles(c *cli.Context) scenario.Files {
	return slices.DeleteFunc(slices.Clone(cmdutil.TextsOf(c, "config")), func(file string) bool { return file == "" })
}

// Resolve resolves a command's scenario and prints its warnings. Unless the command
// reloads, each file is read once and each warning is printed once.
func Resolve(env *cmdutil.Env, in scenario.Inputs) (*scenario.Scenario, error) {
	if err := checkWorldName(in.World); err != nil {
		return nil, err
	}
	if !env.Reloads.Load() {
		in.Cache = &env.Scenarios
		defer env.Reading.Store(env.Reading.Swap(true))
	}
	s, err := scenario.Resolve(in)
	if wrong, ok := errors.AsType[*scenario.Error](err); ok {
		return nil, configProblems(env, env.Fresh(wrong.Problems))
	} else if err != nil {
		return nil, err
	}
	return s, env.Problems(env.Fresh(s.Warnings))
}

// configProblems is like problems, but errors that only flags cause are usage errors.
func configProblems(env *cmdutil.Env, all problem.List) error {
	if env.Problems(all) == nil {
		return nil
	}
	onlyFlags := !slices.ContainsFunc(all, func(one problem.Problem) bool { return !one.Warning && one.File != "" })
	return &cmdutil.ProblemsError{Lines: all.Lines(false), Usage: onlyFlags}
}

// StartWarnings returns the warnings about the start poses on some floors.
func StartWarnings(floors []setup.Floor) (warnings problem.List) {
	for _, floor := range floors {
		warnings = append(warnings, floor.Warnings()...)
	}
	return warnings
}
