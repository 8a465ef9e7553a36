//go:build unix

package experiment

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
)

var _ = func() bool {
	behaviours["abreast"] = driveAbreast
	return true
}()

// driveAbreast drives r0 and r1 east, and opens a door after 6 s.
func driveAbreast() {
	ctx := context.Background()
	c := dialRun()
	for step, err := range c.Steps(ctx) {
		must(err)
		must(c.Publish(ctx, callboard.Reading{Robot: "door", Fields: map[string]any{"open": step.Number >= 60}}))
		for _, robot := range []string{"r0", "r1"} {
			_, err := c.Command(ctx, callboard.Command{Robot: robot, Name: "velocity", Args: []any{0.5, 0, 0}})
			must(err)
		}
	}
}

// pathsUnderRecipe returns each robot's x at every step under a rules file of the manual.
func pathsUnderRecipe(t *testing.T, zone string) map[string][]float64 {
	manual, err := os.ReadFile("../../../../../docs/extensions/rules/fleets.md")
	must(err)
	_, recipe, _ := strings.Cut(string(manual), "[zones]\n"+zone)
	recipe, _, _ = strings.Cut(recipe, "```")
	world := testWorld(t, "include \"rover.inc\"\nrover ( name \"r0\" pose [ 0 0 0 0 ] )\nrover ( name \"r1\" pose [ 0 1 0 0 ] )\n")
	c := Config{Scenario: in(world), Seeds: []uint64{1}, Duration: 13 * time.Second, Controller: playerProgram("abreast")}
	setRules(&c, "[zones]\n"+zone+recipe)
	paths := map[string][]float64{}
	c.Measures = []Measure{{Name: "x", Expression: "pose.x", Sample: func(robot string, _, x float64) { paths[robot] = append(paths[robot], x) }}}
	if r, text := runOne(t, c); r.Outcome != Pass {
		t.Fatalf("got %+v: %s", r, text)
	}
	return paths
}

func TestDoorRecipe(t *testing.T) {
	for robot, path := range pathsUnderRecipe(t, "gate") {
		if closed, end := path[59], path[len(path)-1]; closed < 1 || closed > 1.15 || end < 4 {
			t.Errorf("%s waits at x = %v and ends at %v", robot, closed, end)
		}
	}
}

// Both robots enter the lane at the same tick.
func TestLaneRecipe(t *testing.T) {
	paths := pathsUnderRecipe(t, "lane")
	inLane := func(x float64) bool { return x > 1.15 && x < 3 }
	if paths["r0"][20] != paths["r1"][20] || paths["r0"][20] < 0.8 {
		t.Fatalf("there is no tie: %v", paths)
	}
	for step, x := range paths["r0"] {
		if inLane(x) && inLane(paths["r1"][step]) {
			t.Fatalf("both robots are in the lane at step %d", step)
		}
	}
	for robot, path := range paths {
		if end := path[len(path)-1]; end < 3.5 {
			t.Errorf("%s ends at x = %v", robot, end)
		}
	}
}

func TestFleetFunctionsEqualNaiveInRun(t *testing.T) {
	sum := func(values []float64) (total float64) {
		for _, v := range values {
			total += v
		}
		return total
	}
	naive := map[string]func(scans []float64) float64{
		"fleet_sum(laser.min)":       sum,
		"fleet_avg(laser.min)":       func(scans []float64) float64 { return sum(scans) / float64(len(scans)) },
		"fleet_min(laser.min)":       slices.Min[[]float64],
		"fleet_max(laser.min)":       slices.Max[[]float64],
		`other("r1", laser.min)`:     func(scans []float64) float64 { return scans[1] },
		"fleet_count(laser.min < 1)": func(scans []float64) float64 { return float64(len(slices.DeleteFunc(slices.Clone(scans), isClear))) },
	}
	for seed := range uint64(3) {
		c := Config{Scenario: in(testWorld(t, "cave.world")), Seeds: []uint64{seed + 1}, Duration: 20 * time.Second, Wander: true, Scatter: true}
		scans := map[int64][]float64{} // by ms, in the order of the robots
		c.Measures = []Measure{{Name: "scan", Expression: "laser.min", Sample: func(_ string, at, v float64) { scans[millis(at)] = append(scans[millis(at)], v) }}}
		compared := 0
		for expression, evaluate := range naive {
			c.Measures = append(c.Measures, Measure{Name: fmt.Sprint("m", len(c.Measures)), Expression: expression, Sample: func(robot string, at, got float64) {
				compared++
				if want := evaluate(scans[millis(at)]); !(math.Abs(got-want) < 1e-9) {
					t.Errorf("seed %d: %s is %v for %s at %v s, want %v", seed, expression, got, robot, at, want)
				}
			}})
		}
		if runAll(t, c); compared != len(naive)*3*200 {
			t.Errorf("compared %d values", compared)
		}
	}
}

func isClear(scan float64) bool { return scan >= 1 }

func millis(seconds float64) int64 { return int64(math.Round(seconds * 1e3)) }
