package config_test

import (
	"encoding/json"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/player"

	"github.com/google/go-cmp/cmp"
)

const robotPreamble = "broker.data = 'd'\n[[player]]\naddress = 'lab:6665'\n"

func TestRobotSettings(t *testing.T) {
	c, problems := config.Parse("c.toml", robotPreamble+`robot = "r"
open_timeout = 90
origin = [1, 2, 3]
base = "position2d:1"
device.ranger = { min_range = 0.1, mount = [1, 2, 3] }
device."ranger:1".min_range = 0
[robot.r]
origin = [3, 4, 0.5]
device."ranger:1".mount = [1, 2, 3, 4, 5, 6]
`, nil)
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	var stored config.Player // as a fleet's bucket keeps it
	text, _ := json.Marshal(c.Players[0])
	if err := json.Unmarshal(text, &stored); err != nil || stored.Check() != nil || stored.OpenTimeout != 90 {
		t.Fatalf("%s: %v, %v", text, err, stored.Check())
	}
	origin := player.Transform{X: 3, Y: 4, Yaw: 0.5}
	for addr, want := range map[player.Addr]player.Annotation{
		{Interf: player.InterfaceLaser}:                {},
		{Interf: player.InterfaceRanger}:               {HasMinRange: true, MinRange: 0.1, HasMount: true, Mount: player.Pose{X: 1, Y: 2, Yaw: 3}},
		{Interf: player.InterfaceRanger, Index: 1}:     {HasMinRange: true, HasMount: true, Mount: player.Pose{X: 1, Y: 2, Z: 3, Roll: 4, Pitch: 5, Yaw: 6}},
		{Interf: player.InterfacePosition2D}:           {Source: player.SourceOrigin, Correction: origin},
		{Interf: player.InterfacePosition2D, Index: 1}: {Source: player.SourceOrigin, Correction: origin, Base: true},
	} {
		for _, r := range []config.Robot{c.Robot("r"), c.Settings(stored)["r"]} {
			if diff := cmp.Diff(want, r.Annotate(addr, player.Annotation{})); diff != "" {
				t.Errorf("%s: %s", addr, diff)
			}
		}
	}
}

func TestPoseSourceChoice(t *testing.T) {
	origin, start := []float64{1, 0, 0}, &config.Start{Origin: [3]float64{2}}
	from := func(s player.PoseSource, x float64, pinned bool) player.Annotation {
		return player.Annotation{Source: s, Correction: player.Transform{X: x}, Pinned: pinned}
	}
	none, simulation := player.Annotation{}, from(player.SourceSimulation, 3, false)
	for name, c := range map[string]struct {
		robot       config.Robot
		given, want player.Annotation
	}{
		"origin first":          {config.Robot{Origin: origin}, simulation, from(player.SourceOrigin, 1, false)},
		"simulation over world": {config.Robot{Start: start}, simulation, simulation},
		"world over odometry":   {config.Robot{Start: start}, none, from(player.SourceWorld, 2, false)},
		"recorded choice":       {config.Robot{Start: start}, from(player.SourceOdometry, 0, true), from(player.SourceOdometry, 0, true)},
		"pinned world":          {config.Robot{Start: start, PoseSource: "world"}, simulation, from(player.SourceWorld, 2, true)},
		"pinned odometry":       {config.Robot{PoseSource: "odometry"}, simulation, from(player.SourceOdometry, 0, true)},
		"pinned localize":       {config.Robot{PoseSource: "localize"}, simulation, player.Annotation{Source: player.SourceLocalize, Pinned: true, Pending: true}},
		"pinned simulation":     {config.Robot{Origin: origin, PoseSource: "simulation"}, simulation, from(player.SourceSimulation, 3, true)},
		"unavailable":           {config.Robot{Start: start, PoseSource: "simulation"}, none, player.Annotation{Source: player.SourceSimulation, Pinned: true, Pending: true}},
	} {
		if diff := cmp.Diff(c.want, c.robot.Annotate(player.Addr{Interf: player.InterfacePosition2D}, c.given)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestRobotProblems(t *testing.T) {
	for text, want := range map[string]string{
		`origin = [1, 2]`:                           "origin: has length 2",
		`origin = [1, 2, 90]`:                       "90 degrees are 1.5708",
		`origin = [nan, 2, 0]`:                      "origin[0]: is NaN",
		`origin = ["1", 2, 0]`:                      "expected a number",
		`base = "laser:0"`:                          "not a position device",
		`base = "position2d"`:                       "not a position device",
		`pose_source = "gps"`:                       `"gps" is unknown`,
		`zeroed_odometry = "home"`:                  `"home" is unknown; expected origin or continue`,
		`pose_source = "origin"`:                    "the robot has none",
		`open_timeout = -1`:                         "open_timeout: is -1",
		`device.rangr.min_range = 1`:                "perhaps ranger",
		`device."ranger:*".min_range = 1`:           "is not a device",
		`device.ranger.min_range = -1`:              "min_range: is -1",
		`device.ranger.mount = [0,0,9,180,0,0]`:     "mount[3]: is 180",
		"origin = [0, 0, 0]\nrobots.a = ['ranger']": "[robot.NAME]",
		`[robot.other]`:                             "matches no robot",
	} {
		_, problems := config.Parse("c.toml", robotPreamble+text, nil)
		if len(problems) != 1 || problems[0].Line != 4 || !strings.Contains(problems[0].Error(), want) {
			t.Errorf("%s: got %v, want %q in line 4", text, problems, want)
		}
	}
}
