//go:build linux

package conformance

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
)

const arenaRobots = 10

// arena writes a walled world whose robots have one laser of 180 beams each.
func arena(t testing.TB) string {
	t.Helper()
	world := `resolution 0.02
interval_sim 100
model ( size [ 20 0.2 1 ] pose [ 0 10 0 0 ] )
model ( size [ 20 0.2 1 ] pose [ 0 -10 0 0 ] )
model ( size [ 0.2 20 1 ] pose [ 10 0 0 0 ] )
model ( size [ 0.2 20 1 ] pose [ -10 0 0 0 ] )
define bot position (
  size [ 0.4 0.4 0.3 ] drive "diff"
  ranger ( pose [ 0 0 -0.2 0 ] size [ 0.1 0.1 0.1 ] sensor ( range [ 0 8 ] fov 180 samples 180 ) )
)
`
	for i := range arenaRobots {
		world += fmt.Sprintf("bot ( name \"r%d\" pose [ %d %d 0 %d ] )\n", i, i/2*3-6, 4-i%2*8, 70+i%2*180)
	}
	file := filepath.Join(t.TempDir(), "arena.world")
	if err := os.WriteFile(file, []byte(world), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// experiment runs one seed, which must pass. The CPU time includes the controller's.
func experiment(t testing.TB, binary string, controller []string, flags ...string) (digest string, cpu time.Duration) {
	t.Helper()
	cmd := exec.Command(binary, "run", arena(t), "--seeds", "1", "--json", "--controller", "'"+strings.Join(controller, "' '")+"'")
	cmd.Args = append(cmd.Args, flags...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	var result struct{ Outcome, Digest string }
	if err == nil {
		err = json.Unmarshal(out, &result)
	}
	if err != nil || result.Outcome != "pass" || result.Digest == "" {
		t.Fatalf("%v\n%s", err, out)
	}
	return result.Digest, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

func TestControllers(t *testing.T) {
	systemtest.Require(t)
	t.Parallel()
	binary := systemtest.Callboard(t)
	digests := map[string][]string{}
	for _, l := range libraries {
		t.Run("avoid/"+l.name, func(t *testing.T) {
			digest, _ := experiment(t, binary, controller(t, l.name, "examples/avoid"),
				"--duration", "20", "--eventually", "laser.front < 0.8", "--never", "laser.front < 0.4")
			digests[digest] = append(digests[digest], l.name)
		})
		t.Run("stall/"+l.name, func(t *testing.T) {
			t.Parallel()
			// The stall outlasts three heartbeats of an ordinary broker.
			experiment(t, binary, append(controller(t, l.name, "testdata/stepper"), "3.5"),
				"--duration", "1", "--robot", "r0", "--eventually", "position.vx > 0")
		})
	}
	if len(digests) > 1 {
		t.Errorf("the same controller gave different digests: %v", digests)
	}
}

// BenchmarkPythonController runs 300 simulated seconds, sending three selected values
// or whole scans. It counts the CPU time of both processes, including their startup.
func BenchmarkPythonController(b *testing.B) {
	binary := systemtest.Callboard(b)
	for _, c := range []struct{ name, program string }{{"select", "examples/avoid"}, {"scans", "testdata/avoid_scans"}} {
		b.Run(c.name, func(b *testing.B) {
			avoid := controller(b, "python", c.program)
			var total time.Duration
			for b.Loop() {
				_, cpu := experiment(b, binary, avoid, "--duration", "300")
				total += cpu
			}
			b.ReportMetric(float64(b.N*arenaRobots*3000)/total.Seconds(), "robot-steps/cpu-s")
		})
	}
}
