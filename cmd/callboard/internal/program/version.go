package program

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

// Version is the only source of the version number. The Debian package reads it from
// the binary, and TestVersionCopies writes it into the packages of the client libraries.
const Version = "0.9.0"

func versionCommand(env *cmdutil.Env) cmdutil.Command {
	return cmdutil.Command{
		Name: "version", Summary: "print the version and exit",
		About:    `Prints the Callboard version, its commit and the Go version. Same as --version.`,
		Examples: []string{"callboard version"},
		Run: func(ctx context.Context, c *cli.Context) error {
			if _, err := cmdutil.Arguments(c, 0, 0, ""); err != nil {
				return err
			}
			return printVersion(env)
		},
	}
}

func printVersion(env *cmdutil.Env) error {
	text := "callboard " + Version + " " + runtime.Version()
	if info, ok := debug.ReadBuildInfo(); ok {
		text += commitNote(info.Settings)
	}
	if cmdutil.Quick {
		text += " (quick build)"
	}
	_, err := fmt.Fprintln(env.Stdout, text)
	return err
}

// commitNote names the commit of a build, or returns "" if the build did not record one.
func commitNote(settings []debug.BuildSetting) string {
	var commit, modified string
	for _, setting := range settings {
		if setting.Key == "vcs.revision" {
			commit = setting.Value
		}
		if setting.Key == "vcs.modified" && setting.Value == "true" {
			modified = ", modified"
		}
	}
	if commit == "" {
		return ""
	}
	return fmt.Sprintf(" (commit %.12s%s)", commit, modified)
}
