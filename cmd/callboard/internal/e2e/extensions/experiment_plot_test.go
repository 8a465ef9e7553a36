package extensions

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestPlotJoinsSweepsButNotExperiments(t *testing.T) {
	run := func(args ...string) {
		t.Helper()
		if code, _, stderr := commandtest.RunProgram(t.Context(), args...); code != 0 {
			t.Fatalf("%q exited with status %d: %s", args, code, stderr)
		}
	}
	// With one run for each point, there are no error bars, so each line in the first colour joins two points.
	line := regexp.MustCompile(`style="fill:none;stroke:#0072B2`)
	hasLine := func(dir string) bool {
		t.Helper()
		files, err := filepath.Glob(filepath.Join(dir, "*.mcap"))
		if err != nil || len(files) != 2 {
			t.Fatalf("recordings: %q, %v", files, err)
		}
		plot := filepath.Join(dir, "plot.svg")
		run("query", files[0], files[1], "--measure", "time", "--summary", "--plot", plot)
		svg, err := os.ReadFile(plot)
		if err != nil {
			t.Fatal(err)
		}
		return line.Match(svg)
	}
	sweep := t.TempDir()
	run("run", "cave", "--duration", "1", "--team", "1,2", "--record", sweep)
	if !hasLine(sweep) {
		t.Error("no line joins the points of a sweep")
	}
	experiments := t.TempDir()
	run("run", "cave", "--duration", "1", "--record", experiments)
	run("run", "cave", "--duration", "2", "--record", experiments)
	if hasLine(experiments) {
		t.Error("a line joins two experiments")
	}
}
