package manual

import (
	"bufio"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/testing/systemtest"
)

// The quick build is another binary: it says so, and refuses what it lacks
// before it has done anything.
func TestQuickBuild(t *testing.T) {
	systemtest.Require(t)
	binary := filepath.Join(t.TempDir(), "callboard")
	if out, err := exec.Command("go", "build", "-tags", "quick", "-ldflags=-s -w", "-o", binary, "callboard/cmd/callboard").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	if out, err := exec.Command("go", "version", "-m", binary).CombinedOutput(); err != nil || strings.Contains(string(out), "nats-io") || strings.Contains(string(out), "gonum.org/v1/plot") || strings.Contains(string(out), "esbuild") {
		t.Errorf("it links NATS, the plot library or esbuild (%v):\n%s", err, out)
	}
	picture := filepath.Join(t.TempDir(), "run.png")
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"--version"}, cmdutil.ExitOK, " (quick build)\n"},
		{[]string{"check", "--condition", "laser.min < 1"}, cmdutil.ExitOK, ""},
		{[]string{"bench", "match"}, cmdutil.ExitFailed, "callboard bench: " + cmdutil.ErrLeftOut.Error()},
		{[]string{"relay", "true"}, cmdutil.ExitFailed, "callboard relay: " + cmdutil.ErrLeftOut.Error()},
		{[]string{"pool", "list"}, cmdutil.ExitFailed, "callboard pool: " + cmdutil.ErrLeftOut.Error()},
		{[]string{"query", "absent.log", "true", "--plot", picture}, cmdutil.ExitFailed, "callboard query: --plot is " + cmdutil.ErrLeftOut.Error()},
	} {
		out, err := exec.Command(binary, c.args...).CombinedOutput()
		code := cmdutil.ExitOK
		var exit *exec.ExitError
		if errors.As(err, &exit) {
			code = exit.ExitCode()
		} else if err != nil {
			t.Fatal(err)
		}
		if code != c.code || !strings.Contains(string(out), c.want) {
			t.Errorf("%q ends with %d, expected %d with %q: %s", c.args, code, c.code, c.want, out)
		}
	}
	if _, err := os.Stat(picture); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a refused --plot made %s: %v", picture, err)
	}
	serve := exec.Command(binary, "serve", "--listen", "127.0.0.1:0", "--data", t.TempDir(), "--log-format", "json")
	log, err := serve.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := serve.Start(); err != nil {
		t.Fatal(err)
	}
	defer serve.Wait()
	defer serve.Process.Kill()
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if strings.Contains(lines.Text(), "quick build") {
			return
		}
	}
	t.Error("serve does not say that it is a quick build")
}
