package initcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

func TestLibraryWritesAPackage(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "client")
	var out strings.Builder
	env := &cmdutil.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}
	app := &cli.App{Commands: []*cli.Command{Library(env).CLI()}}
	err := app.RunContext(t.Context(), []string{"callboard", "library", "python", dir})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "pyproject.toml")); err != nil {
		t.Error(err)
	}
}
