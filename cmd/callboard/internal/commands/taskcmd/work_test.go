package taskcmd

import (
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

func TestWorkRefusesANegativeCount(t *testing.T) {
	var out strings.Builder
	env := &cmdutil.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}
	app := &cli.App{Commands: []*cli.Command{Work(env).CLI()}}
	err := app.RunContext(t.Context(), []string{"callboard", "work", "--count=-1", "dock", "no-such-program"})
	const want = `--count -1, expected a number of tasks`
	if cmdutil.ExitCode(err) != cmdutil.ExitUsage || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v; expected a usage error with %q", err, want)
	}
}
