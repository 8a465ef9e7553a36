package main

import (
	"io"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestCompleteTestsExcludeThoseThatShortChanges(t *testing.T) {
	r := newReport(io.Discard)
	for _, e := range []event{
		{Test: "TestWhole/a", Action: "pass"},
		{Test: "TestWhole", Action: "pass"},
		{Test: "TestPart/real", Action: "skip"},
		{Test: "TestPart/simulated", Action: "pass"},
		{Test: "TestPart", Action: "pass"},
		{Test: "TestSeeds", Action: "output", Output: "    seed.go:23: shortened by -short\n"},
		{Test: "TestSeeds", Action: "pass"},
		{Test: "TestProperty", Action: "output", Output: "    a_test.go:9: [rapid] OK, passed 20 tests (1ms)\n"},
		{Test: "TestProperty", Action: "pass"},
		{Test: "TestBroken", Action: "fail"},
	} {
		e.Package = "p"
		r.handle(e)
	}
	if got, want := r.completeTests(), "p TestWhole\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A test that silently did less under -short would never run in full.
func TestShortIsAlwaysReported(t *testing.T) {
	const call = "testing." + "Short()"
	reported := regexp.MustCompile(`if testing\.Short\(\) \{\s+(t\.Skip\("-short"\)|ts\.Fatalf)`)
	project := os.DirFS("../../../../..")
	count := 0
	err := fs.WalkDir(project, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasPrefix(path, "internal/testing/systemtest/") || strings.HasPrefix(path, "build/") {
			return err
		}
		text, err := fs.ReadFile(project, path)
		calls := strings.Count(string(text), call)
		count += calls
		if calls != len(reported.FindAll(text, -1)) {
			t.Errorf("%s calls %s; use systemtest.Require or systemtest.IsShort", path, call)
		}
		return err
	})
	if err != nil || count == 0 {
		t.Fatalf("found %d calls: %v", count, err)
	}
}

func TestNamedPackagesMustHaveAResult(t *testing.T) {
	r := newReport(io.Discard)
	args := []string{"go", "test", "callboard/a", "-skip=X", "callboard/b"}
	r.handle(event{Package: "callboard/a", Action: "pass"})
	if err := r.requirePackages(args); err == nil || !strings.Contains(err.Error(), "callboard/b") {
		t.Errorf("got %v, want an error about callboard/b", err)
	}
	r.handle(event{Package: "callboard/b", Action: "skip"}) // it has no tests
	if err := r.requirePackages(args); err != nil {
		t.Error(err)
	}
}
