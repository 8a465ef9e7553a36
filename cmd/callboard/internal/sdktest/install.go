package sdktest

import (
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

//go:embed testdata/requirements.txt
var requirement string

// installing makes parallel tests share one download.
var installing sync.Mutex

// install returns the path of Python, and a directory for PYTHONPATH that holds the pinned SDK.
// That is in the user's cache and named after the pin, so checkouts share it.
func install(t testing.TB) (python, packages string) {
	t.Helper()
	python, err := exec.LookPath("python3")
	if err != nil && os.Getenv("CI") == "" {
		t.Skip("python3 is missing; run make setup")
	}
	must(t, err)
	cache, err := os.UserCacheDir()
	must(t, err)
	cache = filepath.Join(cache, "callboard-tests")
	pin := strings.TrimSpace(requirement)
	packages = filepath.Join(cache, strings.Replace(pin, "==", "-", 1))

	installing.Lock()
	defer installing.Unlock()
	if exists(packages) {
		return python, packages
	}
	must(t, os.MkdirAll(cache, 0o777))
	fresh, err := os.MkdirTemp(cache, "new-")
	must(t, err)
	defer os.RemoveAll(fresh)
	pip := exec.CommandContext(t.Context(), python, "-m", "pip", "install", "--quiet", "--only-binary", ":all:", "--no-deps", "--target", fresh, pin)
	if output, err := pip.CombinedOutput(); err != nil {
		t.Fatalf("pip cannot install %s: %v\n%s", pin, err, output)
	}
	// The rename comes last, so no test sees a partial installation. Another process may be first.
	if err := os.Rename(fresh, packages); !exists(packages) {
		t.Fatal(err)
	}
	return python, packages
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
