//go:build linux

package conformance

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
)

const publishedRules = `
[[rule]]
name = "slow"
when = "custom.slow"
robots = ["r0"]
limit = { forward = 0.1 }
record = { before = 0.2, after = 0.2, dir = "clips" }

[[rule]]
name = "opens"
when = "custom.open"
robots = ["door"]
expect = "eventually"
`

func TestControllersPublish(t *testing.T) {
	systemtest.Require(t)
	t.Parallel()
	binary := systemtest.Callboard(t)
	output := func(t *testing.T, args ...string) string {
		t.Helper()
		out, _ := exec.Command(binary, args...).CombinedOutput() // the callers check the text
		return string(out)
	}
	expect := func(t *testing.T, out string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(strings.Join(strings.Fields(out), " "), part) {
				t.Errorf("no %q in:\n%s", part, out)
			}
		}
	}
	digests := map[string][]string{}
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			dir := t.TempDir()
			rules := filepath.Join(dir, "rules.toml")
			if err := os.WriteFile(rules, []byte(publishedRules), 0o600); err != nil {
				t.Fatal(err)
			}
			program := "'" + strings.Join(controller(t, l.name, "testdata/publisher"), "' '") + "'"
			run := []string{"run", arena(t), "--seeds", "1", "--duration", "2", "--controller", program}
			out := output(t, append(run, "--config", rules, "--json", "--record", dir, "--measure", "heard=custom.heard", "--measure", "v=position.speed")...)
			if strings.Contains(out, "matches no robot") || strings.Contains(out, "last step") {
				t.Errorf("a false warning:\n%s", out)
			}
			var result struct {
				Outcome, Digest, Recording string
				Measures                   map[string]struct{ Max, Count float64 }
				Clips                      []struct{ File string }
			}
			if err := json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "{"), 0):])).Decode(&result); err != nil || result.Outcome != "pass" || len(result.Clips) != 1 {
				t.Fatalf("%v\n%s", err, out)
			}
			digests[result.Digest] = append(digests[result.Digest], l.name)
			// Steps 2 to 20 each deliver what the step before has published.
			if heard := result.Measures["heard"]; heard.Count != 19 || heard.Max != 18 {
				t.Errorf("the measure is %+v; expected 19 values up to 18", heard)
			}
			expect(t, output(t, "query", result.Recording, "--config", rules), "pass opens", "slow r0 1.100 2.000")
			expect(t, output(t, "query", result.Recording, "--robot", "r0", "--eventually", "time > 1.5 && position.speed < 0.11",
				"--never", "time > 1.25 && position.speed > 0.11", "--eventually", "position.speed > 0.4"), "pass never", "pass eventually position.speed > 0.4")
			expect(t, output(t, "query", result.Clips[0].File, "custom.step == 10"), "r0 custom:0 1.100")
			if l.name == "go" {
				expect(t, output(t, append(run, "--robot", "door", "--never", "custom.open")...), "fail", "door at 1.6 s")
				perRobot := []string{"--per-robot", "--robot", "door", "--eventually", "custom.open"}
				expect(t, output(t, append(run, perRobot...)...), "door - - 1.600")
				expect(t, output(t, append([]string{"query", result.Recording}, perRobot...)...), "door - - 1.600")
				expect(t, output(t, append(run, "--robot", "dor")...), "error", `--robot "dor" matches no robot`)
				expect(t, output(t, "run", arena(t), "--duration", "1", "--seeds", "1", "--config", rules), "never tested: no custom", `"door" matches no robot`)
			}
		})
	}
	if len(digests) > 1 {
		t.Errorf("the same controller gave different digests: %v", digests)
	}
}
