package cmdline

import (
	"fmt"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

// OverriddenFlags returns a warning for each value that a later value of the same flag replaces.
// That is not an error, because scripts append flags to override their defaults. arranged is
// the result of ArrangeAll.
func OverriddenFlags(app *cli.App, arranged []string) (warnings []string) {
	command := &cli.Command{Flags: app.Flags, Subcommands: app.Commands}
	commandName := app.Name
	values := map[string][]string{}
	for _, argument := range arranged {
		if argument == "--" {
			break
		}
		if sub := command.Command(argument); sub != nil {
			command = sub
			commandName += " " + sub.Name
			continue
		}
		name, value, hasValue := strings.Cut(strings.TrimPrefix(argument, "--"), "=")
		if !hasValue {
			value = "true"
		}
		values[name] = append(values[name], value)
	}
	for _, flag := range command.Flags {
		if isRepeatable(flag) {
			continue
		}
		for _, name := range flag.Names() {
			dashes := "--"[:min(2, len(name))]
			given := slices.Compact(values[name])
			for _, value := range given {
				if last := given[len(given)-1]; value != last {
					warnings = append(warnings, fmt.Sprintf("%s: warning: %s%s takes one value; using %q and ignoring %q", commandName, dashes, name, last, value))
				}
			}
		}
	}
	return warnings
}

// isRepeatable reports whether repeated made the flag.
func isRepeatable(flag cli.Flag) bool {
	generic, isGeneric := flag.(*cli.GenericFlag)
	if !isGeneric {
		return false
	}
	_, keepsAll := generic.Value.(*cmdutil.FlagValue[[]string])
	return keepsAll
}
