package commandtest

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"callboard/clients/web"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/program"
	"callboard/internal/testing/systemtest"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/urfave/cli/v2"
)

// sharedFlag is a flag that several commands may parse at once. A cli.BoolFlag writes to itself then.
type sharedFlag struct{ *cli.BoolFlag }

func (f sharedFlag) Apply(set *flag.FlagSet) error {
	own := *f.BoolFlag
	return own.Apply(set)
}

// shareHelpFlag lets simulated processes start together. The help flag is a global of its library.
func shareHelpFlag() { cli.HelpFlag = sharedFlag{cli.HelpFlag.(*cli.BoolFlag)} }

// RunSuite runs a package's tests with the command callboard on the PATH.
func RunSuite(m *testing.M) {
	testscript.Main(suite{m}, map[string]func(){"callboard": func() { os.Exit(program.Execute(web.FS())) }})
}

// suite runs the tests after testscript has put the test binary on the PATH, as callboard.
type suite struct{ tests *testing.M }

func (s suite) Run() int {
	flag.Parse()
	shareHelpFlag()
	systemtest.DisableCache() // callboard processes read the worlds, logs and examples
	if binary := os.Getenv("CALLBOARD_BINARY"); binary != "" {
		if err := replaceCallboard(binary); err != nil {
			fmt.Fprintln(os.Stderr, "CALLBOARD_BINARY:", err)
			return 1
		}
	}
	return s.tests.Run()
}

// replaceCallboard replaces testscript's callboard with a copy of a binary.
func replaceCallboard(binary string) error {
	content, err := os.ReadFile(binary)
	if err != nil {
		return err
	}
	path := filepath.Join(filepath.SplitList(os.Getenv("PATH"))[0], "callboard")
	if runtime.GOOS == "windows" {
		path += ".exe"
	}
	if err := os.Remove(path); err != nil { // it may be a hard link to the test binary
		return err
	}
	return os.WriteFile(path, content, 0o755)
}

// RunProgram runs the program in this process.
func RunProgram(ctx context.Context, args ...string) (code int, stdout, stderr string) {
	var out, log bytes.Buffer
	env := &cmdutil.Env{Name: "callboard", Stdout: &out, Stderr: &log, Getenv: func(string) string { return "" }}
	code = program.Run(ctx, env, args)
	return code, out.String(), log.String()
}
