package checkcmd

import (
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

func TestConditionDecidesTheExitStatus(t *testing.T) {
	for condition, want := range map[string]int{"laser.min < 1": cmdutil.ExitOK, "laser.min <": cmdutil.ExitFailed} {
		var out strings.Builder
		env := &cmdutil.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}
		app := &cli.App{Commands: []*cli.Command{Check(env).CLI()}}
		err := app.RunContext(t.Context(), []string{"callboard", "check", "--condition", condition})
		if got := cmdutil.ExitCode(err); got != want {
			t.Errorf("%s: status %d, expected %d: %s", condition, got, want, &out)
		}
	}
}
