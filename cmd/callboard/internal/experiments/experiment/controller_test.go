//go:build unix

package experiment

import (
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

func runControlled(t *testing.T, c Config) []Result {
	t.Helper()
	world, problems := worldfile.Load(worlds.Robots(3))
	if err := problems.First(); err != nil {
		t.Fatal(err)
	}
	c.Scenario, c.Duration, c.Scatter = in(world), 10*time.Second, true
	e, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	results, err := collect(t, e)
	if err != nil || len(results) != len(c.Seeds) {
		t.Fatalf("got %d results and error %v", len(results), err)
	}
	return results
}

func TestControllerRepeatsAtAnyJobs(t *testing.T) {
	systemtest.Require(t)
	avoid := filepath.Join(t.TempDir(), "avoid")
	if out, err := exec.Command("go", "build", "-o", avoid, "callboard/clients/go/examples/avoid").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	first := runControlled(t, Config{Controller: avoid, Seeds: []uint64{7, 8}})
	if idle := runControlled(t, Config{Seeds: []uint64{7}}); first[0].Digest == idle[0].Digest || first[0].Digest == first[1].Digest {
		t.Fatalf("the controller or the seed made no difference: %+v", first)
	}
	for _, jobs := range []int{1, 3, 20} {
		for _, r := range runControlled(t, Config{Controller: avoid, Seeds: slices.Repeat([]uint64{7}, 20), Jobs: jobs}) {
			if r.Outcome != Pass || r.Digest != first[0].Digest {
				t.Fatalf("%d jobs: got %+v, want a pass with digest %s", jobs, r, first[0].Digest)
			}
		}
	}
}

func TestControllerOutcomes(t *testing.T) {
	if r := runControlled(t, Config{Controller: "echo $CALLBOARD_SEED >&2; false", Seeds: []uint64{5}})[0]; r.Outcome != Error || r.Stderr != "5\n" {
		t.Errorf("crash: got %+v", r)
	}
	if r := runControlled(t, Config{Controller: "sleep 60", Timeout: time.Millisecond, Seeds: []uint64{5}})[0]; r.Outcome != Timeout {
		t.Errorf("hang: got %+v", r)
	}
}
