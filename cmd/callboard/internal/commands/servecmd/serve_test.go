package servecmd

import (
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

func TestServeRefusesAMissingConfiguration(t *testing.T) {
	file := filepath.Join(t.TempDir(), "missing.toml")
	var out strings.Builder
	env := &cmdutil.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}
	app := &cli.App{Commands: []*cli.Command{Serve(env, nil).CLI()}}
	err := app.RunContext(t.Context(), []string{"callboard", "serve", "--config", file})
	if cmdutil.ExitCode(err) != cmdutil.ExitFailed || !strings.Contains(err.Error(), file) {
		t.Errorf("got %v; expected a failure that names %s", err, file)
	}
}
