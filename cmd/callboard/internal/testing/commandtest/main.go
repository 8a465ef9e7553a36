package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"callboard/cmd/callboard/internal/program"
	"callboard/player/systemtest"

	"github.com/rogpeppe/go-internal/testscript"
)

func TestMain(m *testing.M) { runSuite(m) }

// runSuite runs a package's tests with the command callboard on the PATH.
func runSuite(m *testing.M) {
	testscript.Main(suite{m}, map[string]func(){"callboard": func() { os.Exit(program.Execute()) }})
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
