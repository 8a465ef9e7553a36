//go:build !quick

package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/helpcmd"
	"callboard/cmd/callboard/internal/program"
)

var (
	// flagEntry matches the lines of one flag in a help text, and captures its name.
	flagEntry = regexp.MustCompile(`(?m)^  (--[\w-]+).*\n(?: {24}.*\n)*`)
	// commandRow matches a command in the general help.
	commandRow = regexp.MustCompile(`(?m)^  (\w+) +(.*)$`)
)

const helpFlagEntry = "  --help, -h            show this help\n"

func withSubcommands(commands []cmdutil.Command) (all []cmdutil.Command) {
	for _, c := range commands {
		all = append(all, c)
		all = append(all, withSubcommands(c.Subcommands)...)
	}
	return all
}

func flagEntries(c cmdutil.Command) [][]string {
	_, flags, _ := strings.Cut(c.Help(), "\nFlags:\n")
	return flagEntry.FindAllStringSubmatch(strings.Replace(flags, helpFlagEntry, "", 1), -1)
}

// sharedFlagEntries returns the most frequent entry of each flag, if at least three commands have it.
func sharedFlagEntries(commands []cmdutil.Command) (shared []string) {
	uses := map[string]int{}
	commonest := map[string]string{}
	for _, c := range commands {
		for _, match := range flagEntries(c) {
			entry := match[0]
			name := match[1]
			uses[entry]++
			if uses[entry] >= 3 && uses[entry] > uses[commonest[name]] {
				commonest[name] = entry
			}
		}
	}
	for _, entry := range commonest {
		shared = append(shared, entry)
	}
	slices.Sort(shared)
	return shared
}

// commandSection is a command's help, in which shared flags are only named.
func commandSection(c cmdutil.Command, shared []string) string {
	help := strings.Replace(c.Help(), helpFlagEntry, "", 1)
	var names []string
	for _, match := range flagEntries(c) {
		if slices.Contains(shared, match[0]) {
			help = strings.Replace(help, match[0], "", 1)
			names = append(names, "`"+match[1]+"`")
		}
	}
	help = strings.Replace(help, "\nFlags:\n\n", "\n", 1)
	heading := "##" + strings.Repeat("#", strings.Count(c.FullName(), " "))
	section := fmt.Sprintf("\n%s %s\n%s", heading, c.FullName(), markdownBlock(help))
	if names != nil {
		section += "\n[Shared flags](#shared-flags): " + strings.Join(names, ", ") + "\n"
	}
	return section
}

func commandReference() string {
	env := &cmdutil.Env{Name: "callboard", Getenv: func(string) string { return "" }}
	commands := withSubcommands(program.Commands(env))
	shared := sharedFlagEntries(commands)
	usage, rest, _ := strings.Cut(helpcmd.AppHelp(program.Commands(env)), "[FLAG…]\n")
	groups, more, _ := strings.Cut(rest, "\nMore help:")

	var page strings.Builder
	page.WriteString("# Command reference\n\n`callboard help COMMAND` prints a command's section, with its shared flags in full.\n")
	page.WriteString(commandRow.ReplaceAllString(strings.ReplaceAll(groups, ":\n", ":\n\n"), "- [$1](#$1): $2"))
	page.WriteString("\n## General usage\n" + markdownBlock(usage+"[FLAG…]\n\nMore help:"+more))
	page.WriteString("\n## Shared flags\n\nEvery command takes `--help`. Its section lists which of the others it takes.\n")
	page.WriteString(markdownBlock(helpFlagEntry + strings.Join(shared, "")))
	for _, c := range commands {
		page.WriteString(commandSection(c, shared))
	}
	return page.String()
}
