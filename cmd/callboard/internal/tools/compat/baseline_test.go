// Package compat tests that the tree still has the commands, flags, configuration keys, routes and
// metrics of the last release. The baselines in testdata list them, without the deliberate breaks.
package compat

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const root = "../../../../.."

var release = flag.String("release", "", "rewrite the baselines from the release whose source is in this absolute `directory`")

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return string(content)
}

// keeps checks that list still returns every line of a baseline in testdata. With -release, it
// rewrites the baseline first.
func keeps(t *testing.T, name string, list func(t *testing.T, tree string) []string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *release != "" {
		lines := slices.Compact(slices.Sorted(slices.Values(list(t, *release))))
		check(t, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	}
	current := list(t, root)
	for line := range strings.SplitSeq(strings.TrimSpace(read(t, path)), "\n") {
		if !slices.Contains(current, line) {
			t.Errorf("%s: removed or changed: %s (for a deliberate break, see Compatibility in CONTRIBUTING.md)", name, line)
		}
	}
}
