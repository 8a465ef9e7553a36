package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

const everyScenarioKey = `
limits = { condition_length = 4096, memory = "20MB" }
proximity = { tick = 0.2, stale = 3, lateness = 0.5, clock = "arrival" }
zones = { "loading dock" = [[0, 0], [2.5, 1e-9], [2, 1]] }
[robot."r.0"]
origin = [3, 4, 1.57]
base = "position2d:1"
pose_source = "origin"
model = "pioneer"
command_timeout = 1
max_speed = 0.5
max_turn_rate = 2
motor_power = false
device."ranger:0" = { min_range = 0, mount = [0.2, 0, 3.14] }
`

func TestScenarioRoundTrip(t *testing.T) {
	c, problems := Parse("lab.toml", `broker = { id = "private", data = "/private" }
player = [{ address = "private:6665", robot = "r1", max_speed = 2 }]`+everyScenarioKey, nil)
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	c.Tokens = []Token{{Name: "private", Secret: "private"}}
	text, err := c.Scenario().Text()
	if err != nil || strings.Contains(string(text), "private") {
		t.Fatalf("%v, in:\n%s", err, text)
	}
	want := Scenario{Zones: c.Zones, ConditionLength: 4096, Memory: 20e6, Proximity: c.Proximity,
		Robots: map[string]Robot{"r.0": c.Robots["r.0"], "r1": {Driving: Driving{MaxSpeed: 2}}}}
	got, problems := ParseScenario("s", text)
	if diff := cmp.Diff(want, got); diff != "" || problems != nil {
		t.Errorf("%v\n%s", problems, diff)
	}
}

func TestScenarioProblems(t *testing.T) {
	for text, want := range map[string]string{
		"":                                     "s: version: is missing",
		"version = ":                           "expected TOML",
		"version = 2":                          "s:1:1: warning: version: is 2",
		"version = 1\n[[rule]]":                "warning: rule: unknown key",
		"version = 1\ntls.cert = 'c'":          "warning: tls: unknown key",
		"version = 1\nzones.a = [[0, 0]]":      "s:2:1: zones.a: has 1 points",
		"version = 1\nlimits.memory = 5":       "s:2:1: limits.memory: is 5",
		"version = 1\nproximity.tick = 1e-9":   "s:2:1: proximity.tick: is 1e-09",
		"version = 1\nrobot.r0.max_speed = -1": "s:2:1: robot.r0.max_speed: is -1",
		strings.Repeat("\n", MaxScenario+1):    "expected at most",
	} {
		if _, problems := ParseScenario("s", []byte(text)); len(problems) != 1 || !strings.Contains(problems[0].Error(), want) {
			t.Errorf("%.50q: got %v, want %q", text, problems, want)
		}
	}
}

// FuzzScenario checks that an accepted scenario survives being stored again.
func FuzzScenario(f *testing.F) {
	f.Add([]byte("version = 1" + everyScenarioKey))
	f.Add([]byte("version = 2\n[[rule]]\nname = 'a'"))
	f.Fuzz(func(t *testing.T, text []byte) {
		first, problems := ParseScenario("s", text)
		if problems.Err() != nil {
			return
		}
		stored, err := first.Text()
		if err != nil {
			t.Fatal(err)
		}
		second, problems := ParseScenario("s", stored)
		if diff := cmp.Diff(first, second, cmpopts.EquateEmpty()); diff != "" || problems != nil {
			t.Errorf("%v\n%s", problems, diff)
		}
	})
}
