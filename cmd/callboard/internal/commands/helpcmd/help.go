package helpcmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdline"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/subscribe/condition"

	"github.com/urfave/cli/v2"
)

// Help describes a program's commands. The lists are functions because they include help itself.
type Help struct {
	Stdout   io.Writer
	Version  string
	Commands func() []cmdutil.Command // in the order of the help
	App      func() *cli.App
}

// AppHelp is the text of callboard --help.
func AppHelp(commands []cmdutil.Command) string {
	var b strings.Builder
	b.WriteString(`callboard - subscribe to conditions on robot sensor readings

Usage: callboard COMMAND [ARGUMENT…] [FLAG…]
`)
	b.WriteString(groupedCommands(commands))
	b.WriteString(`
More help:
  callboard help conditions   the condition language
  callboard help rules        rules that slow, stop or test robots
  callboard help config       a commented configuration file with every key

Flags can appear anywhere before --. Times are in seconds (20, 0.5) or have a unit
(20s). Results go to stdout, and logs and errors to stderr. The exit status is
0 (success), 1 (failure) or 2 (usage error).

Examples:
  callboard demo
  callboard watch 'laser.min < 0.35' --trigger rising
`)
	return b.String()
}

// Command is the command of that name.
func (h *Help) Command() cmdutil.Command {
	return cmdutil.Command{
		Name: "help", Summary: "show help for a command, conditions, rules or the configuration", Args: "[COMMAND|conditions [PART]|rules|config]",
		About: `Shows help for a command or for the condition language. PART selects one section:
an interface (such as laser or position), reading, functions, operators, differences or
examples. The topic rules explains rules and their keys. The topic config prints a valid
configuration file that describes every key. --man prints all help as a man page.`,
		Examples: []string{
			"callboard help watch",
			"callboard help conditions",
			"callboard help conditions laser",
			"callboard help rules",
			"callboard help config > callboard.toml",
			"callboard help --man > callboard.1",
		},
		Flags: []cli.Flag{&cli.BoolFlag{Name: "man", Usage: "print the man page"}},
		Words: func(before []string) []string {
			switch {
			case len(before) == 0:
				return h.helpTopics()
			case len(before) == 1 && before[0] == "conditions":
				return condition.HelpParts()
			}
			return nil
		},
		Run: func(ctx context.Context, c *cli.Context) error {
			args, err := cmdutil.Arguments(c, 0, 2, "")
			if err != nil {
				return err
			}
			if c.Bool("man") {
				if len(args) > 0 {
					return cmdutil.Usagef("--man covers all commands; unexpected argument %q", args[0])
				}
				return h.manPage()
			}
			text, err := h.helpOn(args)
			if err != nil {
				return err
			}
			_, err = fmt.Fprint(h.Stdout, text)
			return err
		},
	}
}

// helpOn returns the help on what the arguments name.
func (h *Help) helpOn(args []string) (string, error) {
	if len(args) == 0 {
		return AppHelp(h.Commands()), nil
	}
	name := args[0]
	if name == "conditions" {
		if len(args) == 1 {
			return condition.Help(), nil
		}
		if part := condition.HelpOn(args[1]); part != "" {
			return part, nil
		}
		parts := condition.HelpParts()
		if near := cmdline.Suggest("", args[1], parts); near != "" {
			return "", cmdutil.Usagef("no help on conditions %q%s", args[1], near)
		}
		return "", cmdutil.Usagef("no help on conditions %q, expected one of %s", args[1], strings.Join(parts, ", "))
	}
	if text, isTopic := map[string]func() string{"rules": rulesHelp, "config": config.Reference}[name]; isTopic {
		if len(args) > 1 {
			return "", cmdutil.Usagef("unexpected argument %q", args[1])
		}
		return text(), nil
	}
	found, rest := cmdutil.Command{Subcommands: h.Commands()}.Find(args)
	switch {
	case found.Name == "":
		return "", cmdutil.Usagef("no help on %q%s", name, cmdline.Suggest("", name, h.helpTopics()))
	case len(rest) > 0:
		return "", cmdutil.Usagef("unexpected argument %q", rest[0])
	}
	return found.Help(), nil
}

// helpTopics lists what there is help on.
func (h *Help) helpTopics() []string {
	var names []string
	for _, c := range h.Commands() {
		names = append(names, c.Name)
	}
	return append(names, "conditions", "rules", "config")
}
