//go:build unix

package extensions

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/systemtest"
)

// randomStudy returns the flags of a sweep that only run takes, and those that query takes too.
func randomStudy(seed uint64, controller string) (sweep, asked []string) {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	speeds := []string{"0", "0.25", "1"}
	random.Shuffle(len(speeds), func(i, j int) { speeds[i], speeds[j] = speeds[j], speeds[i] })
	for _, step := range []string{"0", pick("1", "2", "7"), pick("12", "15")} {
		controller += fmt.Sprintf(" %s/%s=%s", pick(speeds...), pick("9", "10", "11"), step)
	}
	sweep = []string{"run", "cave", "--duration", "1.5", "--seeds", "9-11", "--controller", controller, "--vary", "SPEED=" + strings.Join(speeds, ",")}
	sweep = append(sweep, strings.Fields(pick("", "--vary MODE=b,a", "--team 1,2"))...)
	sweep = append(sweep, strings.Fields(pick("", "--scatter"))...)
	asked = []string{
		"--never", pick("position.speed > 0.6", "position.stall || position.speed > 0.6"),
		"--eventually", pick("robot != \"r0\" || position.speed > 0.1", "time > 0.45"),
		"--measure", "v=position.speed", "--measure", "near=laser.min",
	}
	return sweep, append(asked, strings.Fields(pick("", "--robot r0"))...)
}

// sortedRows returns some keys of each JSON line, in an order that does not depend on that of the lines.
func sortedRows(t *testing.T, lines string, keys ...string) (rows []string) {
	t.Helper()
	for line := range strings.Lines(lines) {
		var whole map[string]json.RawMessage
		if err := json.Unmarshal([]byte(line), &whole); err != nil {
			t.Fatal(err)
		}
		row := ""
		for _, key := range keys {
			row += fmt.Sprintf("%s=%s ", key, whole[key])
		}
		rows = append(rows, row)
	}
	slices.Sort(rows)
	return rows
}

var influenceWarning = regexp.MustCompile(`warning: .*made no difference.*`)

func TestQueryGivesTheTableOfAStudy(t *testing.T) {
	systemtest.Require(t)
	controller := filepath.Join(t.TempDir(), "study")
	if out, err := exec.Command("go", "build", "-o", controller, "callboard/cmd/callboard/internal/e2e/extensions/testdata/study").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	rowKeys := []string{"world", "parameters", "seed", "outcome", "robot", "distance", "collisions", "measures", "eventually"}
	seen := ""
	for seed := range uint64(4) {
		sweep, asked := randomStudy(seed, controller)
		dir := t.TempDir()
		// compare returns the outputs of run and of query, whose exit statuses and warnings must agree.
		compare := func(flags ...string) (ran, queried string) {
			wantCode, ran, ranLog := commandtest.RunProgram(t.Context(), slices.Concat(sweep, asked, flags, []string{"--record", dir, "--plot", dir + "/run.svg"})...)
			files, _ := filepath.Glob(filepath.Join(dir, "*.mcap")) // the pattern is valid
			code, queried, log := commandtest.RunProgram(t.Context(), slices.Concat([]string{"query"}, files, asked, flags, []string{"--plot", dir + "/query.svg"})...)
			if code != wantCode || queried == "" {
				t.Fatalf("seed %d, %q: query exits with %d and run with %d\n%s\n%s", seed, flags, code, wantCode, log, ranLog)
			}
			if diff := cmp.Diff(influenceWarning.FindAllString(ranLog, -1), influenceWarning.FindAllString(log, -1)); diff != "" {
				t.Errorf("seed %d, %q: %s", seed, flags, diff)
			}
			seen += ran + ranLog
			return ran, queried
		}
		if diff := cmp.Diff(compare("--summary", "--csv")); diff != "" {
			t.Errorf("seed %d, summary: %s", seed, diff)
		}
		ranPlot, _ := os.ReadFile(dir + "/run.svg")
		if plot, err := os.ReadFile(dir + "/query.svg"); err != nil || string(plot) != string(ranPlot) {
			t.Errorf("seed %d: the plots differ: %v", seed, err)
		}
		ran, queried := compare("--json")
		runKeys := slices.DeleteFunc(slices.Clone(rowKeys), func(key string) bool { return key == "robot" }) // run names the one that failed
		if diff := cmp.Diff(sortedRows(t, ran, runKeys...), sortedRows(t, queried, runKeys...)); diff != "" {
			t.Errorf("seed %d, runs: %s", seed, diff)
		}
		ran, queried = compare("--per-robot", "--json")
		if diff := cmp.Diff(sortedRows(t, ran, rowKeys...), sortedRows(t, queried, rowKeys...)); diff != "" {
			t.Errorf("seed %d, robots: %s", seed, diff)
		}
	}
	for _, want := range []string{`"outcome":"pass"`, `"outcome":"fail"`, `"outcome":"error"`, "crashed at the start", "seeds made no", "MODE made no"} {
		if !strings.Contains(seen, want) {
			t.Errorf("no study had %s", want)
		}
	}
}
