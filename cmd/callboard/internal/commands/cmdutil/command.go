package cmdutil

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"
)

// Command is a subcommand: what urfave/cli needs, and what its help says.
type Command struct {
	Name     string
	Parent   string   // the command that it is a subcommand of, "" for none
	Summary  string   // one line
	Args     string   // "CONDITION", "FILE…"
	About    string   // a paragraph or two, wrapped at 80
	Examples []string // each was run
	Flags    []cli.Flag
	Run      func(ctx context.Context, c *cli.Context) error

	Words func(before []string) []string // what may stand behind those arguments, where that is a word of ours

	Subcommands []Command
}

// Find follows names into subcommands, and returns the last command and the
// names that are none.
func (c Command) Find(names []string) (found Command, rest []string) {
	if len(names) > 0 {
		for _, sub := range c.Subcommands {
			if sub.Name == names[0] {
				return sub.Find(names[1:])
			}
		}
	}
	return c, names
}

// FullName is the name with its parent's.
func (c Command) FullName() string { return strings.TrimPrefix(c.Parent+" "+c.Name, " ") }

// CLI makes the urfave/cli command.
func (c Command) CLI() *cli.Command {
	made := &cli.Command{
		Name: c.Name, Usage: c.Summary, ArgsUsage: c.Args, Flags: c.Flags,
		HideHelpCommand:    true,
		CustomHelpTemplate: Template(c.Help()),
		OnUsageError: func(_ *cli.Context, err error, _ bool) error {
			return InCommand(c.FullName(), ParseError(err))
		},
		Action: func(ctx *cli.Context) error { return InCommand(c.FullName(), c.Run(ctx.Context, ctx)) },
	}
	for _, sub := range c.Subcommands {
		made.Subcommands = append(made.Subcommands, sub.CLI())
	}
	return made
}

// Arguments checks how many positional arguments there are.
func Arguments(c *cli.Context, least, most int, what string) ([]string, error) {
	args := c.Args().Slice()
	switch {
	case len(args) < least:
		return nil, Usagef("%s missing", what)
	case most >= 0 && len(args) > most:
		return nil, Usagef("unexpected argument %q", args[most])
	}
	return args, nil
}
