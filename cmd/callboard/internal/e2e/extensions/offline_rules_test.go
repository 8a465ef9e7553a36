//go:build unix

package extensions

import (
	"bufio"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/recordingcmd"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/systemtest"
)

func blindController(t *testing.T) string {
	systemtest.Require(t)
	path := filepath.Join(t.TempDir(), "blind")
	if out, err := exec.Command("go", "build", "-o", path, "callboard/cmd/callboard/internal/e2e/extensions/testdata/blind").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return path
}

func runResults(t *testing.T, args ...string) (all []experiment.Result) {
	t.Helper()
	_, stdout, stderr := commandtest.RunProgram(t.Context(), append([]string{"run", "--json"}, args...)...)
	for line := range strings.Lines(stdout) {
		var r experiment.Result
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	if all == nil {
		t.Fatalf("no results: %s", stderr)
	}
	return all
}

func rulesFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "rules.toml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestWarehouseRulesStopABlindController(t *testing.T) {
	dir := t.TempDir()
	if code, _, stderr := commandtest.RunProgram(t.Context(), "worlds", "export", "warehouse", dir); code != 0 {
		t.Fatal(stderr)
	}
	args := []string{"warehouse", "--scatter", "--seeds", "1-20", "--duration", "6", "--controller", blindController(t)}
	crashes := 0
	for _, r := range runResults(t, append(args, "--never", "position.stall")...) {
		if r.Outcome == experiment.Fail {
			crashes++
		}
	}
	if crashes <= 10 {
		t.Errorf("without rules, %d of 20 seeds crashed; expected most", crashes)
	}
	for _, r := range runResults(t, append(args, "--config", filepath.Join(dir, "warehouse-rules.toml"))...) {
		if r.Outcome != experiment.Pass || r.Distance < 100 || r.Rules[0].Limit.Count == 0 || r.Rules[1].Limit.Count == 0 {
			t.Errorf("seed %d: %s after %g m: %s", r.Seed, r.Outcome, r.Distance, r.Message)
		}
	}
}

func TestRunEnforcesLimits(t *testing.T) {
	const rule = "[[rule]]\nname = 'a'\nlimit = { speed = 0 }\n"
	for _, driver := range [][]string{{"--wander"}, {"--controller", blindController(t) + " -robots 3"}} {
		run := func(text string) experiment.Result {
			return runResults(t, append([]string{"cave", "--duration", "1", "--config", rulesFile(t, rule+text)}, driver...)...)[0]
		}
		if r := run("when = 'laser.min < 100'"); r.Distance != 0 || r.Outcome != experiment.Pass || r.Rules[0].Limit.Count != 3 || r.Rules[0].Limit.Seconds != 3 || r.Rules[0].Limit.BlindSeconds != 0 {
			t.Errorf("%v, held: %+v, %+v", driver, r, r.Rules[0].Limit)
		}
		if r := run("when = 'bumper.any'"); r.Distance != 0 || r.Outcome != experiment.Error || r.Rules[0].Limit.BlindSeconds != 3 {
			t.Errorf("%v, blind: %+v, %+v", driver, r, r.Rules[0].Limit)
		}
		if r := run("when = 'bumper.any'\nblind = 'ignore'"); r.Distance == 0 || r.Rules[0].Limit.BlindSeconds != 0 {
			t.Errorf("%v, blindness ignored: %+v", driver, r)
		}
		if r, again := run("when = 'position.speed > 0.1'"), run("when = 'position.speed > 0.1'"); r.Distance == 0 || r.Digest != again.Digest || r.Rules[0].Limit.Count < 6 {
			t.Errorf("%v, intermittent: %+v, then %+v", driver, r, again)
		}
	}
}

func TestViewOnlyShowsRules(t *testing.T) {
	rules := []config.Rule{{Name: "a", Limit: &config.Limit{Speed: new(0.0)}, Record: &config.Record{}}}
	holding := func(int) judge.State { return judge.State{Holds: true} }
	if shown := recordingcmd.ShownRules(rules); !shown[0].Judged().Action.Passive || shown[0].Record != nil || !shown[0].Limits(holding(0)) || rules[0].Judged().Action.Passive {
		t.Errorf("view runs %+v for %+v", shown, rules)
	}

	file := rulesFile(t, "[[rule]]\nname = 'late'\nwhen = 'position.time > 0.45'\nrobots = ['r1', 'x']\nexpect = 'never'")
	recording := runResults(t, "cave", "--duration", "1", "--config", file, "--record-failures", t.TempDir())[0].Recording
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	view := exec.CommandContext(ctx, "callboard", "view", recording, "--listen", "127.0.0.1:0", "--config", file)
	view.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	stderr, _ := view.StderrPipe()
	if err := view.Start(); err != nil {
		t.Fatal(err)
	}
	defer view.Wait()
	defer cancel()
	lines := bufio.NewScanner(stderr)
	for _, want := range []string{`"x" matches no robot`, "fail   late: violated by r1 at 0.500 s"} {
		for !strings.Contains(lines.Text(), want) {
			if !lines.Scan() {
				t.Fatalf("view did not print %q", want)
			}
		}
	}
}
