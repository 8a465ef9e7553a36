package main

import (
	"errors"
	"slices"

	"callboard/cmd/callboard/internal/scenario"
	"callboard/player/problem"

	"github.com/urfave/cli/v2"
)

// configFiles returns the values of --config. An empty value names no file.
func configFiles(c *cli.Context) scenario.Files {
	return slices.DeleteFunc(slices.Clone(textsOf(c, "config")), func(file string) bool { return file == "" })
}

// resolve resolves a command's scenario and prints its warnings. Unless the command
// reloads, each file is read once and each warning is printed once.
func (p *program) resolve(in scenario.Inputs) (*scenario.Scenario, error) {
	if err := checkWorldName(in.World); err != nil {
		return nil, err
	}
	if !p.reloads.Load() {
		in.Cache = &p.scenarios
		defer p.reading.Store(p.reading.Swap(true))
	}
	s, err := scenario.Resolve(in)
	if wrong, ok := errors.AsType[*scenario.Error](err); ok {
		return nil, p.configProblems(p.fresh(wrong.Problems))
	} else if err != nil {
		return nil, err
	}
	return s, p.problems(p.fresh(s.Warnings))
}

// fresh removes the warnings that were already printed, for this file or another.
func (p *program) fresh(all problem.List) problem.List {
	return slices.DeleteFunc(slices.Clone(all), func(one problem.Problem) bool {
		if !one.Warning || p.reloads.Load() {
			return false
		}
		if one.Key != "" {
			one.Place = problem.Place{}
		}
		_, printed := p.warned.LoadOrStore(one, true)
		return printed
	})
}

// configProblems is like problems, but errors that only flags cause are usage errors.
func (p *program) configProblems(all problem.List) error {
	if p.problems(all) == nil {
		return nil
	}
	onlyFlags := !slices.ContainsFunc(all, func(one problem.Problem) bool { return !one.Warning && one.File != "" })
	return &problemsError{all.Lines(false), onlyFlags}
}
