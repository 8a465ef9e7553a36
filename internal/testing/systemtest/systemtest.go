// Package systemtest provides what tests need beyond Go: external programs, and Python and
// Node with pinned packages. A test that asks for any of them is skipped under -short, and
// its result is never cached.
//
// It is only for this module's tests: any release may change it.
package systemtest

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// Require marks a test as part of make test-system. It skips the test under -short, and
// otherwise disables the cache.
func Require(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("-short")
	}
	DisableCache()
}

// IsShort reports whether -short is set. A test that then does less must ask this function, so that
// make test-system runs it again.
func IsShort(t testing.TB) bool {
	t.Helper()
	if testing.Short() {
		t.Log("shortened by -short")
	}
	return testing.Short()
}

// PublicData returns a folder of other people's files in $CALLBOARD_PUBLIC_DATA, or skips the test.
func PublicData(t testing.TB, folder string) string {
	t.Helper()
	root := os.Getenv("CALLBOARD_PUBLIC_DATA")
	if root == "" {
		t.Skip("CALLBOARD_PUBLIC_DATA is not set")
	}
	path := filepath.Join(root, folder)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("CALLBOARD_PUBLIC_DATA: %v", err)
	}
	return path
}

// DisableCache keeps go test from caching the result of this run of the package. Call it if
// another process reads a test's inputs, because go test sees only what the test process reads.
// TestMain may call it after flag.Parse.
func DisableCache() { discardInputLog() }

// The go command caches a result only if the test leaves a log of its inputs.
var discardInputLog = sync.OnceFunc(func() {
	inputLog := flag.Lookup("test.testlogfile").Value
	_ = os.Remove(inputLog.String()) // there is none in TestMain, or with -count
	_ = inputLog.Set("")             // a string flag accepts any value
})

// Program returns the path of the first of the programs that exists. If none does, it skips
// the test, or fails it in CI.
func Program(t testing.TB, alternatives ...string) string {
	t.Helper()
	Require(t)
	for _, name := range alternatives {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	if os.Getenv("CI") != "" {
		t.Fatalf("%s is missing; run make setup", filepath.Base(alternatives[0]))
	}
	t.Skipf("%s is missing; run make setup", filepath.Base(alternatives[0]))
	return ""
}

// Chromium returns the path of the browser.
func Chromium(t testing.TB) string {
	t.Helper()
	return Program(t, "chromium", "chromium-browser", "google-chrome", "chrome")
}
