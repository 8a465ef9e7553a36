//go:build unix

package python_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestRecentWebsockets uses websockets 16. Unlike Debian's version, it supports proxies.
func TestRecentWebsockets(t *testing.T) {
	if testing.Short() {
		t.Skip("-short")
	}
	program := python(t)
	t.Setenv("PYTHONPATH", ".:"+recentWebsockets(t, program))
	run(t, program, "testdata/proxy_test.py")
	run(t, program, "testdata/library_test.py")
}

// recentWebsockets installs websockets 16 in the user's cache, and returns the folder for PYTHONPATH.
func recentWebsockets(t *testing.T, program string) string {
	t.Helper()
	const requirement = "websockets==16.0"
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = t.TempDir()
	}
	dir := filepath.Join(cache, "callboard-tests", "websockets-16.0")
	packages, complete := filepath.Join(dir, "lib/python3.11/site-packages"), filepath.Join(dir, "complete")
	if _, err := os.Stat(complete); err == nil {
		return packages
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := exec.LookPath("micromamba"); err == nil {
		run(t, "micromamba", "create", "-q", "-y", "-p", dir, "--override-channels", "-c", "conda-forge", "python=3.11", requirement)
	} else {
		run(t, program, "-m", "pip", "install", "--quiet", "--target", packages, requirement)
	}
	if err := os.WriteFile(complete, nil, 0o666); err != nil {
		t.Fatal(err)
	}
	return packages
}
