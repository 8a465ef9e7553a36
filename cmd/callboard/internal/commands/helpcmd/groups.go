package helpcmd

import (
	"fmt"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// commandGroups orders the commands by task, the main one first.
var commandGroups = []struct {
	title string
	names []string
}{
	{"Watch and command robots", []string{"demo", "serve", "watch", "send", "publish"}},
	{"Find out what is wrong", []string{"why", "status", "top", "check"}},
	{"Record and search", []string{"record", "query", "view", "replay"}},
	{"Simulate and test", []string{"run", "sim", "worlds", "init"}},
	{"Connect other programs", []string{"library", "request", "work", "relay"}},
	{"Keep robots in service when a broker fails", []string{"standby", "pool"}},
}

// groupedCommands lists the commands under the titles of their groups, and then those of no group.
func groupedCommands(commands []cmdutil.Command) string {
	const row = "  %-10s %s\n"
	var text strings.Builder
	rest := slices.Clone(commands)
	for _, group := range commandGroups {
		fmt.Fprintf(&text, "\n%s:\n", group.title)
		for _, name := range group.names {
			if i := slices.IndexFunc(rest, func(c cmdutil.Command) bool { return c.Name == name }); i >= 0 {
				fmt.Fprintf(&text, row, name, rest[i].Summary)
				rest = slices.Delete(rest, i, i+1)
			}
		}
	}
	text.WriteString("\nOther commands:\n")
	for _, c := range rest {
		fmt.Fprintf(&text, row, c.Name, c.Summary)
	}
	return text.String()
}
