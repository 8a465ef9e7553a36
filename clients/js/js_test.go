package js_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
)

// TestNode runs what is written for node's own test runner.
func TestNode(t *testing.T) {
	files, err := filepath.Glob("testdata/*.test.js")
	if err != nil || len(files) == 0 {
		t.Fatalf("no tests: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) { runSuite(t, file) })
	}
}

// runSuite runs a file of node:test cases, and checks that each of them ran and passed.
func runSuite(t *testing.T, file string) {
	report := runNode(t, "--test", "--test-reporter=tap", file)
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	// The name of a generated test is known up to its first placeholder.
	declarations := regexp.MustCompile("(?m)^ *test\\([\"`]([^\"`$]+)").FindAllStringSubmatch(string(source), -1)
	if len(declarations) == 0 {
		t.Error("the file declares no tests")
	}
	for _, declaration := range declarations {
		name := declaration[1]
		if !regexp.MustCompile(`(?m)^ *ok \d+ - ` + regexp.QuoteMeta(name)).MatchString(report) {
			t.Errorf("the test %q did not run", name)
		}
	}
	if !strings.Contains(report, "\n# skipped 0\n# todo 0\n") {
		t.Errorf("tests were skipped:\n%s", report)
	}
}

// runNode returns the output of node, which must succeed.
func runNode(t *testing.T, args ...string) string {
	t.Helper()
	node := systemtest.Node(t, args...)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, node.Path, node.Args[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// TestTypes: TypeScript takes the types, and programs by them that are right, and
// refuses those that are wrong.
func TestTypes(t *testing.T) {
	runNode(t, typescript(t), "--noEmit", "--strict", "--target", "es2026", "--module", "nodenext", "--moduleResolution", "nodenext",
		"--typeRoots", t.TempDir(), "--skipLibCheck", "false", "testdata/types.ts")
}

// typescript returns the path of the compiler.
func typescript(t *testing.T) string {
	t.Helper()
	return filepath.Join(systemtest.NodePackages(t), "node_modules", "typescript", "bin", "tsc")
}
