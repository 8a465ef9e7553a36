package cmdutil

import (
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"callboard/internal/problem"

	"golang.org/x/term"
)

// Colours reports whether w is a terminal that may be coloured.
func (env *Env) Colours(w io.Writer) bool {
	return env.Terminal(w) && env.Getenv("NO_COLOR") == "" && env.Getenv("TERM") != "dumb"
}

// Terminal reports whether w is one.
func (env *Env) Terminal(w io.Writer) bool {
	f, ok := w.(interface{ Fd() uintptr })
	return ok && term.IsTerminal(int(f.Fd()))
}

// Columns is how many characters a line of a terminal has; 0 for what is none.
func (env *Env) Columns(w io.Writer) int {
	if f, ok := w.(interface{ Fd() uintptr }); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return width
		}
	}
	return 0
}

// Wrapped cuts a text for stdout into lines between words, if that is a terminal.
func (env *Env) Wrapped(text string) string {
	if width := env.Columns(env.Stdout); width > 0 {
		return strings.Join(Wrap(text, width), "\n")
	}
	return text
}

// PrintTable prints a table to stdout: as wide as the terminal at most, or with
// tabs where it is none. It returns the headings for which there was no room.
func (env *Env) PrintTable(t *Table) (left []string) {
	if !env.Terminal(env.Stdout) {
		t.printTabs(env.Stdout)
		return nil
	}
	return t.Print(env.Stdout, Style{env.Colours(env.Stdout)}, env.Columns(env.Stdout))
}

// Problems makes an error of what is wrong, and prints the warnings.
func (env *Env) Problems(all problem.List) error {
	for i, one := range all {
		if strings.HasPrefix(one.Message, problem.OfFile(fs.ErrNotExist)) && one.Line == 0 && !strings.HasSuffix(one.Message, "?") {
			all[i].Message += MeantFile(one.File)
		}
	}
	for _, line := range all.Lines(true) {
		fmt.Fprintln(env.Stderr, line)
	}
	if wrong := all.Lines(false); wrong != nil {
		return &ProblemsError{Lines: wrong}
	}
	return nil
}

// Say prints a line for people.
func (env *Env) Say(w io.Writer, format string, values ...any) {
	fmt.Fprintf(w, format+"\n", values...)
}

// Fresh removes the warnings that were already printed, for this file or another.
func (env *Env) Fresh(all problem.List) problem.List {
	return slices.DeleteFunc(slices.Clone(all), func(one problem.Problem) bool {
		if !one.Warning || env.Reloads.Load() {
			return false
		}
		if one.Key != "" {
			one.Place = problem.Place{}
		}
		_, printed := env.warned.LoadOrStore(one, true)
		return printed
	})
}

// WriteLine writes a line at once.
func WriteLine(w io.Writer, line []byte) error {
	_, err := w.Write(append(line, '\n'))
	return err
}
