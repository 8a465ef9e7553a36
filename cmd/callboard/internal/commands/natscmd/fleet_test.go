//go:build !quick

package natscmd

import (
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

func TestPoolNeedsAName(t *testing.T) {
	var out strings.Builder
	env := &cmdutil.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}
	app := &cli.App{Commands: []*cli.Command{Pool(env).CLI()}}
	err := app.RunContext(t.Context(), []string{"callboard", "pool", "list"})
	const want = `pool list: missing pool name`
	if cmdutil.ExitCode(err) != cmdutil.ExitUsage || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v; expected a usage error with %q", err, want)
	}
}
