//go:build unix

package extensions

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

// jsonRows runs a command and returns some keys of each row that it prints.
func jsonRows(t *testing.T, keys []string, args ...string) (rows []map[string]any) {
	t.Helper()
	_, stdout, stderr := commandtest.RunProgram(t.Context(), append(args, "--json")...)
	for line := range strings.Lines(stdout) {
		var whole map[string]any
		if err := json.Unmarshal([]byte(line), &whole); err != nil {
			t.Fatal(err)
		}
		row := map[string]any{}
		for _, key := range keys {
			if row[key] = whole[key]; row[key] == nil {
				t.Fatalf("%s is missing in %s", key, line)
			}
		}
		rows = append(rows, row)
	}
	if rows == nil {
		t.Fatalf("no rows: %s", stderr)
	}
	return rows
}

func TestQueryMeasuresAsTheRunDid(t *testing.T) {
	asked := []string{
		"--measure", "v=position.speed", "--measure", "gap=nearest.distance", "--measure", "late=sqrt(time - 2)", "--measure", "way=moved(2)",
		"--eventually", "moved(2) > 0.5", "--eventually", "nearest.distance < 1.5",
	}
	shared := []string{"world", "parameters", "seed", "outcome", "distance", "collisions", "measures"}
	for name, c := range map[string]struct{ run, both, keys []string }{
		"runs":        {both: []string{"--robot", "r[0-4]"}},
		"robots":      {both: []string{"--per-robot"}, keys: []string{"robot", "eventually"}},
		"other ticks": {run: []string{"--config", rulesFile(t, "[proximity]\ntick = 0.25\n")}, both: []string{"--per-robot"}, keys: []string{"robot", "eventually"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			keys := slices.Concat(shared, c.keys)
			sweep := []string{"run", "cave", "--wander", "--scatter", "--fault", "lag:laser@0", "--duration", "8", "--team", "2,8", "--vary", "A=1", "--record", dir}
			want := jsonRows(t, keys, slices.Concat(sweep, asked, c.run, c.both)...)
			files, _ := filepath.Glob(filepath.Join(dir, "*"))
			got := jsonRows(t, keys, slices.Concat([]string{"query"}, files, asked, c.both)...)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Error(diff)
			}
			if !slices.ContainsFunc(want, func(row map[string]any) bool { return row["collisions"] != 0.0 }) {
				t.Error("no robot collided, so the counts were not compared")
			}
		})
	}
}
