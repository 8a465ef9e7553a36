//go:build unix

package extensions

import (
	"bufio"
	"context"
	"encoding/json"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/systemtest"
)

func TestRunPrintsWorkingCommands(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	folder := t.TempDir()
	shell := func(line string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, "sh", "-c", "exec "+line)
		cmd.Dir, cmd.Env = folder, append(os.Environ(), "TMPDIR="+folder)
		return cmd
	}
	first := shell(`callboard run cave --seeds 4-5 --duration 5 --wander --scatter --json --record-failures "it's \$here" --never="-time < -2.45 && robot == 'r1'" --measure c=laser.min`)
	out, _ := first.Output()
	_, last, _ := strings.Cut(string(out), "\n")
	var r experiment.Result
	if err := json.Unmarshal([]byte(last), &r); err != nil || first.ProcessState.ExitCode() != 1 || r.Seed != 5 || r.Robot != "r1" || r.Moment() != "2.5" {
		t.Fatalf("%v, %v: %s", err, first.ProcessState, out)
	}
	if again, _ := shell(r.Repeat + " --json").Output(); string(again) != last {
		t.Errorf("%s printed\n%swant\n%s", r.Repeat, again, last)
	}
	if err := shell(`callboard run cave --duration 1 --wander --record-failures "it's \$here"`).Run(); err != nil {
		t.Errorf("a run that passes: %v", err)
	}
	if files, _ := os.ReadDir(filepath.Join(folder, "it's $here")); len(files) != 2 {
		t.Errorf("recordings: %v, want those of seeds 4 and 5", files)
	}

	view := shell(r.View + " --listen 127.0.0.1:0")
	stdout, _ := view.StdoutPipe()
	if err := view.Start(); err != nil {
		t.Fatal(err)
	}
	defer view.Wait()
	defer cancel()
	line, err := bufio.NewReader(stdout).ReadString('\n')
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(line)
	if address == "" {
		t.Fatalf("%s printed %q: %v", r.View, line, err)
	}
	response, err := http.Get("http://" + address + "/api/replay")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var state struct {
		At      float64 // s after the first reading, which is at 0.1 s
		Playing bool
	}
	if err := json.NewDecoder(response.Body).Decode(&state); err != nil || state.Playing || math.Abs(state.At-2.4) > 0.01 {
		t.Errorf("%s opened at %+v: %v", r.View, state, err)
	}
}

func TestRunAppliesLimitsAndReportsRefusals(t *testing.T) {
	systemtest.Require(t)
	folder := t.TempDir()
	avoid, file := filepath.Join(folder, "avoid"), filepath.Join(folder, "slow.toml")
	if out, err := exec.Command("go", "build", "-o", avoid, "callboard/clients/go/examples/avoid").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := os.WriteFile(file, []byte("[robot.r0]\nmax_speed = 0.01\n[robot.typo]\nmax_speed = 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, _, stderr := commandtest.RunProgram(t.Context(), "run", "cave", "--duration", "1", "--controller", avoid, "--config", file)
	for _, want := range []string{"commands were refused, the first at", "max_speed", "[robot.typo]"} {
		if !strings.Contains(stderr, want) {
			t.Errorf("stderr lacks %q:\n%s", want, stderr)
		}
	}
}
