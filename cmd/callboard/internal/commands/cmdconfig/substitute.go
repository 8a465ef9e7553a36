package cmdconfig

import (
	"errors"
	"fmt"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/scenario"
)

// Substitute is scenario.Substitute with the error of a command. It refuses values that overfill a tuple.
func Substitute(env *cmdutil.Env, name string, isPlayerConfig bool, values map[string]string) (*scenario.Substituted, error) {
	defer env.Reading.Store(env.Reading.Swap(true))
	files, err := scenario.Substitute(name, isPlayerConfig, values)
	if wrong, ok := errors.AsType[*scenario.Error](err); ok {
		return nil, env.Problems(wrong.Problems)
	}
	if err != nil {
		return nil, err
	}
	return files, env.Problems(files.Surplus())
}

// WithValues adds to an error about substituted files the values that they had.
func WithValues(err error, values map[string]string) error {
	if len(values) == 0 {
		return err
	}
	note := "with " + scenario.FormatValues(values)
	problems, ok := errors.AsType[*cmdutil.ProblemsError](err)
	if !ok {
		return fmt.Errorf("%s: %w", note, err)
	}
	for i := range problems.Lines {
		problems.Lines[i] += " (" + note + ")"
	}
	return err
}
