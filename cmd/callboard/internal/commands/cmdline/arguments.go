package cmdline

import (
	"fmt"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/sorting"

	"github.com/urfave/cli/v2"
)

// flagTable has the flags of one command: by name, whether it takes a value.
type flagTable map[string]bool

// TableOf lists a command's flags.
func TableOf(flags []cli.Flag) flagTable {
	table := flagTable{"help": false, "h": false}
	for _, f := range flags {
		takes := true
		if d, ok := f.(cli.DocGenerationFlag); ok {
			takes = d.TakesValue()
		}
		for _, name := range f.Names() {
			table[name] = takes
		}
	}
	return table
}

// names lists the flags' long names in order, for suggestions.
func (t flagTable) names() []string {
	var names []string
	for name := range t {
		if len(name) > 1 {
			names = append(names, name)
		}
	}
	sorting.Sort(names)
	return names
}

// token is one argument, as far as the flag table knows it.
type token struct {
	Positional bool
	Known      bool
	Name       string // of a flag
	Value      string
	HasValue   bool // it was written --name=value
}

// Read returns what an argument is. A number, and an argument with blanks or
// operators in it, is never a flag unless it is --name=… of a known one.
func (t flagTable) Read(argument string) token {
	if len(argument) < 2 || argument[0] != '-' || argument == "--" || !letter(strings.TrimPrefix(argument[1:], "-")) {
		return token{Positional: true}
	}
	name, value, has := strings.Cut(strings.TrimPrefix(argument[1:], "-"), "=")
	if _, known := t[name]; known {
		return token{Known: true, Name: name, Value: value, HasValue: has}
	}
	if !plain(name) || (has && strings.HasPrefix(value, "=")) {
		return token{Positional: true}
	}
	return token{Name: name, Value: value, HasValue: has}
}

// letter reports whether s begins with one.
func letter(s string) bool {
	return s != "" && (s[0]|0x20 >= 'a' && s[0]|0x20 <= 'z')
}

// plain reports whether a name has nothing in it that an expression would have
// between its operands.
func plain(name string) bool {
	for _, r := range name {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '_':
		default:
			return false
		}
	}
	return true
}

// arrange sorts the arguments of one command: flags, as --name=value, before
// "--", what is positional behind it. Thus flags may stand anywhere.
func (t flagTable) arrange(arguments []string) (arranged, positional []string, err error) {
	for i := 0; i < len(arguments); i++ {
		argument := arguments[i]
		if argument == "--" {
			return arranged, append(positional, arguments[i+1:]...), nil
		}
		k := t.Read(argument)
		switch {
		case k.Positional:
			positional = append(positional, argument)
		case !k.Known:
			return nil, nil, cmdutil.Usagef("unknown flag --%s%s", k.Name, Suggest("--", k.Name, t.names()))
		case !t[k.Name]: // a switch
			if k.HasValue {
				argument = "--" + k.Name + "=" + k.Value
			} else {
				argument = "--" + k.Name
			}
			arranged = append(arranged, argument)
		case k.HasValue:
			arranged = append(arranged, "--"+k.Name+"="+k.Value)
		default:
			value, err := t.value(k.Name, arguments[i+1:])
			if err != nil {
				return nil, nil, err
			}
			arranged = append(arranged, "--"+k.Name+"="+value)
			i++
		}
	}
	return arranged, positional, nil
}

// value returns the argument behind a flag that takes one.
func (t flagTable) value(name string, rest []string) (string, error) {
	if len(rest) == 0 || rest[0] == "--" {
		return "", cmdutil.Usagef("flag --%s needs a value", name)
	}
	if !t.Read(rest[0]).Positional {
		return "", cmdutil.Usagef("flag --%s needs a value, but %s follows; if that is the value, write --%s=%s", name, rest[0], name, rest[0])
	}
	return rest[0], nil
}

// ArrangeAll finds the command among the arguments (without the program's
// name) and returns them in the order that urfave/cli expects.
func ArrangeAll(app *cli.App, arguments []string) ([]string, error) {
	at, err := commandAt(app.Flags, app.Commands, arguments)
	if err != nil {
		return nil, err
	}
	if at < 0 {
		arranged, _, err := TableOf(app.Flags).arrange(arguments)
		return arranged, err
	}
	name := arguments[at]
	command := app.Command(name)
	if command == nil && name == "subscribe" {
		return nil, cmdutil.Usagef("unknown command %q; did you mean watch?", name)
	}
	if command == nil {
		return nil, cmdutil.Usagef("unknown command %q%s", name, Suggest("", name, commandNames(app)))
	}
	rest := append(slices.Clone(arguments[:at]), arguments[at+1:]...)
	arranged, err := arrangeCommand(command, rest)
	if err != nil {
		return nil, cmdutil.InCommand(name, err)
	}
	return append([]string{name}, arranged...), nil
}

// arrangeCommand returns the arguments of a command, its name left out. A command whose usage
// is "[-- …]" takes positional arguments only after "--".
func arrangeCommand(command *cli.Command, arguments []string) ([]string, error) {
	if len(command.Subcommands) > 0 {
		at, err := commandAt(command.Flags, command.Subcommands, arguments)
		if err != nil {
			return nil, err
		}
		if at >= 0 {
			if sub := command.Command(arguments[at]); sub != nil {
				rest := append(slices.Clone(arguments[:at]), arguments[at+1:]...)
				arranged, err := arrangeCommand(sub, rest)
				return append([]string{sub.Name}, arranged...), err
			}
			return []string{"--", arguments[at]}, nil // the command says that there is none
		}
	}
	flags, positional, err := TableOf(command.Flags).arrange(arguments)
	if err == nil && (slices.Contains(flags, "--help") || slices.Contains(flags, "--h")) {
		return []string{"--help"}, nil // whatever else is asked for
	}
	if strings.HasPrefix(command.ArgsUsage, "[-- ") && len(positional) > countAfterDashes(arguments) {
		return nil, cmdutil.Usagef("unexpected argument %q", positional[0]) // it must not run as a program
	}
	return append(append(flags, "--"), positional...), err
}

// countAfterDashes returns the number of arguments after the first "--".
func countAfterDashes(arguments []string) int {
	at := slices.Index(arguments, "--")
	if at < 0 {
		return 0
	}
	return len(arguments) - at - 1
}

// commandAt finds a command's name: the first argument that is neither a flag
// nor a flag's value; -1 if there is none. Which command's flags they are is
// not known yet, so all commands' count.
func commandAt(flags []cli.Flag, commands []*cli.Command, arguments []string) (int, error) {
	all := TableOf(flags)
	AddFlags(all, commands)
	for i := 0; i < len(arguments); i++ {
		if arguments[i] == "--" {
			if i+1 < len(arguments) {
				return i + 1, nil
			}
			return -1, nil
		}
		k := all.Read(arguments[i])
		switch {
		case k.Positional:
			return i, nil
		case !k.Known:
			return -1, cmdutil.Usagef("unknown flag --%s%s", k.Name, Suggest("--", k.Name, all.names()))
		case all[k.Name] && !k.HasValue:
			i++
		}
	}
	return -1, nil
}

// AddFlags adds the flags of commands and their subcommands.
func AddFlags(table flagTable, commands []*cli.Command) {
	for _, c := range commands {
		for name, takes := range TableOf(c.Flags) {
			table[name] = takes
		}
		AddFlags(table, c.Subcommands)
	}
}

// commandNames lists the commands, for suggestions.
func commandNames(app *cli.App) []string {
	var names []string
	for _, c := range app.VisibleCommands() {
		names = append(names, c.Name)
	}
	return names
}

// Suggest returns "; did you mean …?" if one of the names is near.
func Suggest(prefix, name string, names []string) string {
	if near := cmdutil.Nearest(name, names); near != "" {
		return fmt.Sprintf("; did you mean %s%s?", prefix, near)
	}
	return ""
}
