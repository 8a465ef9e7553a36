// Package tooltest finds the external programs that `make setup` provides for tests.
package tooltest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Find returns the path of a program. checkout is the path of the repository's root.
// A missing program skips the test, or fails it in CI.
func Find(t testing.TB, checkout, name string) string {
	t.Helper()
	unpacked, err := filepath.Abs(filepath.Join(checkout, "build", "tools", name))
	if err != nil {
		t.Fatal(err)
	}
	for _, candidate := range []string{unpacked, name, "/usr/sbin/" + name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	if os.Getenv("CI") != "" {
		t.Fatalf("%s is missing; run make setup", name)
	}
	t.Skipf("%s is missing; run make setup", name)
	return ""
}
