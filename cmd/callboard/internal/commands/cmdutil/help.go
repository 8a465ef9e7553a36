package cmdutil

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"
)

// Help is the text of callboard COMMAND --help.
func (c Command) Help() string {
	var b strings.Builder
	fmt.Fprintf(&b, "callboard %s - %s\n\nUsage: callboard %s", c.FullName(), c.Summary, c.FullName())
	takesRest := strings.HasPrefix(c.Args, "[-- ")
	if c.Args != "" && !takesRest {
		b.WriteString(" " + c.Args)
	}
	if len(c.Flags) > 0 {
		b.WriteString(" [FLAG…]")
	}
	if takesRest {
		b.WriteString(" " + c.Args)
	}
	fmt.Fprintf(&b, "\n\n%s\n", strings.TrimSpace(c.About))
	if len(c.Flags) > 0 {
		b.WriteString("\nFlags:\n")
		for _, f := range c.Flags {
			b.WriteString(flagHelp(f))
		}
		b.WriteString("  --help, -h            show this help\n")
	}
	b.WriteString("\nExamples:\n")
	for _, e := range c.Examples {
		fmt.Fprintf(&b, "  %s\n", e)
	}
	return b.String()
}

// flagHelp is one flag's part of the help.
func flagHelp(f cli.Flag) string {
	value, usage := UsageOf(f)
	margin := "\n" + strings.Repeat(" ", 24)
	left := fmt.Sprintf("  %-22s", Dashed(f.Names()[0])+strings.TrimSuffix(" "+value, " "))
	if !strings.HasSuffix(left, " ") {
		left += margin
	}
	return left + strings.Join(Wrap(usage, 70), margin) + "\n"
}

// UsageOf returns the name of a flag's value, "" if it takes none, and what the
// flag is for, with its default. In a flag's usage the value's name stands in
// backquotes, as in the flag package.
func UsageOf(f cli.Flag) (value, usage string) {
	d, ok := f.(cli.DocGenerationFlag)
	if !ok {
		return "", ""
	}
	usage = d.GetUsage()
	if before, rest, found := strings.Cut(usage, "`"); found {
		name, after, _ := strings.Cut(rest, "`")
		value, usage = name, before+name+after
	}
	if standard := d.GetValue(); standard != "" && d.TakesValue() && standard != "[]" {
		usage += " (default " + standard + ")"
	}
	return value, usage
}

// Dashed is a flag's name as it is written.
func Dashed(name string) string {
	if len(name) == 1 {
		return "-" + name
	}
	return "--" + name
}

// Wrap cuts a text into lines of a width at its blanks.
func Wrap(text string, width int) []string {
	var lines []string
	line := ""
	for _, word := range strings.Fields(text) {
		if line != "" && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > width {
			lines = append(lines, line)
			line = ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	return append(lines, line)
}

// Template makes a text a urfave/cli template that prints just that.
func Template(text string) string {
	return strings.NewReplacer("{{", `{{"{{"}}`, "}}", `{{"}}"}}`).Replace(text)
}
