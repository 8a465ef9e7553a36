package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Tool returns the path of a program. checkout is the path of the repository's root.
// A missing program skips the test, or fails it in CI. Under -short, the test is always skipped.
func Tool(t testing.TB, checkout, name string) string {
	t.Helper()
	unpacked, err := filepath.Abs(filepath.Join(checkout, "build", "tools", name))
	if err != nil {
		t.Fatal(err)
	}
	return Program(t, unpacked, name, "/usr/sbin/"+name)
}

// Callboard returns the path of the callboard binary. `make test` names the one that it has
// built in CALLBOARD_BINARY. Otherwise the test links its own.
func Callboard(t testing.TB) string {
	t.Helper()
	DisableCache()
	if path := os.Getenv("CALLBOARD_BINARY"); path != "" {
		if _, err := os.Stat(path); err != nil {
			t.Fatal(err)
		}
		return path
	}
	path := filepath.Join(t.TempDir(), "callboard")
	if out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", path, "callboard/cmd/callboard").CombinedOutput(); err != nil {
		t.Fatalf("building callboard: %v\n%s", err, out)
	}
	return path
}
