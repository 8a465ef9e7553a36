package manual

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
)

const logHeader = "## Player version 3.0.2\n## File version 0.3.0\n"

func logPosition(second int, x, y, speed float64, stall int) string {
	return fmt.Sprintf("%d.000 16777343 6665 position2d 00 001 001 %f %f 0 %f 0 0 %d\n", second, x, y, speed, stall)
}

// lonelyRun logs a robot once a second. It drives east at 1 m/s from second 5 to 15, is
// last in the dock at 7, and stalls at 11, 13 and 15. It passes an obstacle from 30 to 33,
// and has no scans from 41 to 49.
func lonelyRun() map[string]string {
	log := logHeader
	for s := 1; s <= 80; s++ {
		speed := 0.0
		if s > 5 && s <= 15 {
			speed = 1
		}
		if s <= 40 || s >= 50 {
			clearance, near := map[int]float64{30: 0.6, 31: 0.4, 32: 0.6, 33: 0.6}[s]
			if !near {
				clearance = 3
			}
			log += fmt.Sprintf("%d.000 16777343 6665 laser 00 001 001 %d -0.1 0.1 0.1 8 3 5 0 %f 0 5 0\n", s, s, clearance)
		}
		log += logPosition(s, float64(min(max(s-5, 0), 10)), 0, speed, map[int]int{11: 1, 13: 1, 15: 1}[s])
	}
	return map[string]string{"r0": log}
}

// crowdedRun logs four robots that face east. Three stand in the dock. From second 5
// to 19, r3 stands 0.4 m in front of r0; otherwise it is far away.
func crowdedRun() map[string]string {
	logs := map[string]string{}
	for name, home := range map[string][2]float64{"r0": {0, 0}, "r1": {0, 1.5}, "r2": {0, -1.5}, "r3": {10, 0}} {
		logs[name] = logHeader
		for s := 1; s <= 25; s++ {
			x := home[0]
			if name == "r3" && s >= 5 && s < 20 {
				x = 0.4
			}
			logs[name] += logPosition(s, x, home[1], 0, 0)
		}
	}
	return logs
}

// A scriptedRun has the answers of some recipes. An answer lists the seconds at which each
// robot's state becomes true and false.
type scriptedRun struct {
	logs    map[string]string // by robot
	answers map[string]string // by recipe
}

// TestManualRecipes queries a scripted run with each recipe.
func TestManualRecipes(t *testing.T) {
	systemtest.Require(t)
	lonely := scriptedRun{lonelyRun(), map[string]string{
		`moved(10) < 0.1`:                           "r0 25-",
		`elapsed(inside("dock")) > 60`:              "r0 68-",
		`age(laser) > 2`:                            "r0 43-50",
		`avg_over(position.speed, 4) > 0.7`:         "r0 9-17",
		`delta(laser.min, 2) < -1`:                  "r0 30-32",
		`count_over(position.stall, 10) >= 3`:       "r0 15-22",
		`position.stall && once(inside("dock"), 5)`: "r0 11-12",
		`max_over(laser.min, 2) < 0.7`:              "r0 32-34",
		`historically(laser.min < 0.7, 2)`:          "r0 32-34",
		`since(laser.min < 0.7, laser.min < 0.5)`:   "r0 31-34",
	}}
	convoy := scriptedRun{convoyRun(), map[string]string{
		`fleet_avg(moved(10) < 0.1) > 0.3`:                                          "r0 15-, r1 15-",
		`hypot(fleet_avg(cos(pose.yaw)), fleet_avg(sin(pose.yaw))) > 0.9`:           "r0 1-, r1 1-",
		`hypot(pose.x - other("r0", pose.x) + 1, pose.y - other("r0", pose.y)) > 2`: "r1 7-",
		`fleet_max(pose.x) - fleet_min(pose.x) > 9`:                                 "r0 11-, r1 11-",
		`nearest.distance < 2 && other(nearest.robot, position.speed) > 1`:          "r0 1-6, r1 1-6",
	}}
	crowded := scriptedRun{crowdedRun(), map[string]string{
		`nearest.distance < 0.5`:                                 "r0 5-20, r3 5-20",
		`nearest.distance < 0.5 && robot < nearest.robot`:        "r0 5-20",
		`nearest.distance < 1 && abs(nearest.bearing) < deg(30)`: "r0 5-20",
		`inside("dock") && occupancy("dock") > 3`:                "r0 5-20, r1 5-20, r2 5-20, r3 5-20",
		`neighbours(2) >= 3`:                                     "r0 5-20, r3 5-20",
		`distance_to("r*") < 0.5`:                                "r0 5-20, r3 5-20",
		`distance_to("r2") > 8`:                                  "r3 1-5 20-",
		`moved(10) < 0.1 && nearest.distance < 0.5`:              "r0 11-20, r3 15-20",
	}}
	checkRecipes(t, "3-conditions/over-time.md", lonely)
	checkRecipes(t, "3-conditions/across-robots.md", crowded, convoy)
}

// checkRecipes requires that the page has exactly the recipes that the runs answer.
func checkRecipes(t *testing.T, page string, runs ...scriptedRun) {
	unchecked := map[string]string{} // each recipe's line, with its comment
	for _, b := range manualBlocks(t, "../../../../../docs/"+page, "condition") {
		for line := range strings.Lines(b.text) {
			recipe, _, _ := strings.Cut(line, "  ")
			unchecked[recipe] = strings.TrimSpace(line)
		}
	}
	for _, run := range runs {
		args := recipeQueryArgs(t, run.logs)
		for recipe, want := range run.answers {
			line, isOnPage := unchecked[recipe]
			if !isOnPage {
				t.Errorf("%s lacks the recipe %s", page, recipe)
				continue
			}
			delete(unchecked, recipe)
			query := exec.CommandContext(t.Context(), "callboard", append(args, line)...)
			query.Stderr = t.Output()
			out, err := query.Output()
			if got := trueIntervals(t, string(out)); err != nil || got != want {
				t.Errorf("%s: %s gives %q, %v; want %q", page, recipe, got, err, want)
			}
		}
	}
	for recipe := range unchecked {
		t.Errorf("%s: no run answers the recipe %s", page, recipe)
	}
}

// recipeQueryArgs writes the logs to files, and returns a query of them that lacks only its condition.
func recipeQueryArgs(t *testing.T, logs map[string]string) []string {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	args := []string{"query", "--json", "--trigger", "change", "--config", write("zones.toml", "zones.dock = [[-1, -2], [2.5, -2], [2.5, 2], [-1, 2]]")}
	for robot, log := range logs {
		args = append(args, robot+"="+write(robot+".log", log))
	}
	return args
}

// trueIntervals summarizes a change subscription's notifications as "r0 5-20, r3 1-5 20-".
func trueIntervals(t *testing.T, lines string) string {
	intervals := map[string]string{}
	for line := range strings.Lines(lines) {
		var n struct {
			Robot         string
			Time          float64
			Subscriptions []struct{ State bool }
		}
		if err := json.Unmarshal([]byte(line), &n); err != nil || len(n.Subscriptions) != 1 {
			t.Fatalf("%s: %v", line, err)
		}
		if n.Subscriptions[0].State {
			intervals[n.Robot] += fmt.Sprintf(" %g-", n.Time)
		} else if intervals[n.Robot] != "" {
			intervals[n.Robot] += fmt.Sprint(n.Time)
		}
	}
	var all []string
	for _, robot := range slices.Sorted(maps.Keys(intervals)) {
		all = append(all, robot+intervals[robot])
	}
	return strings.Join(all, ", ")
}

// convoyRun has r1 follow r0 at 1 m and 1.5 m/s, and get stuck after 5 s.
func convoyRun() map[string]string {
	logs := map[string]string{"r0": logHeader, "r1": logHeader}
	for s := 1; s <= 25; s++ {
		speed := 1.5
		if s > 5 {
			speed = 0
		}
		logs["r0"] += logPosition(s, 1.5*float64(s), 0, 1.5, 0)
		logs["r1"] += logPosition(s, 1.5*float64(min(s, 5))-1, 0, speed, 0)
	}
	return logs
}
