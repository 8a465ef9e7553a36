package cmdutil

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Exit codes.
const (
	ExitOK     = 0
	ExitFailed = 1
	ExitUsage  = 2
)

// UsageError is a wrong use of the command line.
type UsageError struct{ text string }

func (e *UsageError) Error() string { return e.text }

// Usagef formats a UsageError.
func Usagef(format string, values ...any) error {
	return &UsageError{fmt.Sprintf(format, values...)}
}

// commandError says in which command an error came up.
type commandError struct {
	command string
	err     error
}

func (e *commandError) Error() string { return e.command + ": " + e.err.Error() }

func (e *commandError) Unwrap() error { return e.err }

// InCommand adds a command's name to an error, unless it is nil.
func InCommand(command string, err error) error {
	if err == nil {
		return nil
	}
	return &commandError{command, err}
}

// ProblemsError is a list of problems, a line each, that name their places
// themselves.
type ProblemsError struct {
	Lines []string
	Usage bool // what is wrong came from flags
}

func (e *ProblemsError) Error() string {
	if len(e.Lines) == 1 {
		return e.Lines[0]
	}
	return fmt.Sprintf("%d problems", len(e.Lines))
}

// ErrLeftOut is how a quick build refuses what only the whole one has.
var ErrLeftOut = errors.New("not in the quick build of make demo; run make build for the full binary")

// ErrQuiet ends a command with 1 when all has been said.
var ErrQuiet = errors.New("failed")

// ExitCode returns the code for what a command returned.
func ExitCode(err error) int {
	var usage *UsageError
	var problems *ProblemsError
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &usage):
		return ExitUsage
	case errors.As(err, &problems) && problems.Usage:
		return ExitUsage
	}
	return ExitFailed
}

// ParseError rewords the flag package's errors: flags have two dashes here.
func ParseError(err error) error {
	text := flagInError.ReplaceAllString(err.Error(), "for --$1: ")
	return Usagef("%s", text)
}

var flagInError = regexp.MustCompile(`for flag -+([A-Za-z0-9-]+): `)

// Report prints an error for people.
func (env *Env) Report(err error) {
	var problems *ProblemsError
	var usage *UsageError
	switch {
	case err == nil, errors.Is(err, ErrQuiet):
	case errors.As(err, &problems):
		for _, line := range problems.Lines {
			fmt.Fprintln(env.Stderr, line)
		}
	default:
		separator := ": "
		if _, ok := CommandOf(err); ok {
			separator = " " // the command's name follows
		}
		fmt.Fprintln(env.Stderr, "callboard"+separator+strings.TrimSuffix(err.Error(), "\n"))
	}
	if errors.As(err, &usage) {
		env.hint(err)
	}
}

// hint says where the right use is told.
func (env *Env) hint(err error) {
	if name, ok := CommandOf(err); ok {
		fmt.Fprintf(env.Stderr, "Run callboard %s --help for usage.\n", name)
	}
}

// CommandOf returns the command that an error came up in.
func CommandOf(err error) (string, bool) {
	var c *commandError
	if errors.As(err, &c) {
		return c.command, true
	}
	return "", false
}
