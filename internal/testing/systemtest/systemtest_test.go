package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runProbe runs a test of testdata/probe, and returns the output of go test.
func runProbe(t *testing.T, name string, environment ...string) string {
	t.Helper()
	Require(t)
	cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-run", name, "./testdata/probe")
	cmd.Env = append(os.Environ(), environment...)
	output, _ := cmd.CombinedOutput() // the callers check the text
	return string(output)
}

// DisableCache relies on undocumented behaviour of the go command.
func TestDisableCache(t *testing.T) {
	for name, wantCached := range map[string]bool{"TestOrdinary": true, "TestSystem": false} {
		runProbe(t, name)
		output := runProbe(t, name)
		if !strings.HasPrefix(output, "ok") || strings.Contains(output, "(cached)") != wantCached {
			t.Errorf("the second run of %s printed %q; want cached: %t", name, output, wantCached)
		}
	}
}

func TestUserPackagesAreIgnored(t *testing.T) {
	Python(t)
	Node(t)
	packages := t.TempDir()
	if err := os.WriteFile(filepath.Join(packages, "websockets.py"), []byte("raise SystemExit(1)"), 0o600); err != nil {
		t.Fatal(err)
	}
	output := runProbe(t, "TestInterpreters", "PYTHONPATH="+packages, "NODE_OPTIONS=--require=./absent.js")
	if !strings.HasPrefix(output, "ok") {
		t.Error(output)
	}
}

func TestFailedInstallationFails(t *testing.T) {
	Program(t, "npm")
	output := runProbe(t, "TestOfflineInstallation")
	if !strings.Contains(output, "--- FAIL") || !strings.Contains(output, "install node: exit status") {
		t.Error(output)
	}
}
