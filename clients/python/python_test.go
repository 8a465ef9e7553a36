package python_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	library "callboard/clients/python"
	"callboard/internal/testing/clienttest"
	"callboard/internal/testing/systemtest"
)

func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), "PYTHON_COLORS=0")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
	return string(out)
}

// TestTypes: the type hints hold, of the library and of the programs beside it.
func TestTypes(t *testing.T) {
	examples, err := filepath.Glob("examples/*.py")
	if err != nil {
		t.Fatal(err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	args := []string{
		"-m", "mypy", "--strict", "--enable-error-code", "deprecated", "--config-file=",
		"--cache-dir", filepath.Join(cache, "callboard-tests", "mypy", t.Name()),
		"callboard", "testdata/driver.py", "testdata/library_test.py", "testdata/typings.py",
	}
	run(t, systemtest.Python(t), append(args, examples...)...)
}

// runSuite runs a file of unittest cases, and checks that each of them ran and passed.
func runSuite(t *testing.T, python, file string) string {
	t.Helper()
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	cases := strings.Count(string(source), " def test")
	out := run(t, python, "-W", "error::ResourceWarning", "-W", "error::DeprecationWarning", file)
	summary := regexp.MustCompile(fmt.Sprintf(`(?m)^Ran %d tests? in \S+\n\nOK$`, cases))
	if cases == 0 || !summary.MatchString(out) {
		t.Errorf("%s has %d tests, but not all of them ran and passed:\n%s", file, cases, out)
	}
	return out
}

// TestPython runs what is written for Python's own test runner.
func TestPython(t *testing.T) {
	out := runSuite(t, systemtest.Python(t), "testdata/library_test.py")
	if strings.Contains(out, "destroyed") || strings.Contains(out, "unclosed") {
		t.Errorf("something is left behind: %s", out)
	}
}

func TestMistakes(t *testing.T) {
	python := systemtest.Python(t)
	t.Setenv("PYTHONPATH", ".")
	t.Setenv("CALLBOARD_URL", clienttest.Broker(t))
	t.Setenv("UNTRUSTED_URL", clienttest.Untrusted(t))
	t.Setenv("DOWN_URL", clienttest.Down(t))
	runSuite(t, python, "testdata/mistakes_test.py")
}

func TestOptions(t *testing.T) { runSuite(t, systemtest.Python(t), "testdata/options_test.py") }

func TestPacked(t *testing.T) { runSuite(t, systemtest.Python(t), "testdata/packed_test.py") }

func TestProxies(t *testing.T) {
	python := systemtest.Python(t)
	t.Setenv("PYTHONPATH", ".")
	runSuite(t, python, "testdata/proxy_test.py")
}

// TestInstalls: pip takes the files that the program exports.
func TestInstalls(t *testing.T) {
	program := systemtest.Python(t)
	source, target := filepath.Join(t.TempDir(), "source"), t.TempDir()
	if err := os.CopyFS(source, library.Package); err != nil {
		t.Fatal(err)
	}
	run(t, program, "-m", "pip", "install", "--quiet", "--no-index", "--no-deps", "--no-build-isolation", "--target", target, source)
	if out := run(t, program, "-c", "import sys; sys.path.insert(0, sys.argv[1]); import callboard, callboard.blocking; print(callboard.__file__)", target); !strings.HasPrefix(out, target) {
		t.Errorf("%s is imported", out)
	}
	if _, err := os.Stat(filepath.Join(target, "callboard", "py.typed")); err != nil {
		t.Error(err)
	}
	if out := run(t, program, "testdata/installed.py", target); out != "done\n" {
		t.Errorf("installed.py did not finish: %q", out)
	}
}
