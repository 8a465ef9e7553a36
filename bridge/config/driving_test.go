package config_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"

	"github.com/google/go-cmp/cmp"
)

func TestDrivingSettings(t *testing.T) {
	c, problems := config.Parse("c.toml", robotPreamble+`robots = { a = ["position2d:0"], b = ["position2d:1"] }
command_timeout = 0.5
max_speed = 1
max_turn_rate = 2
motor_power = true
[robot.b]
max_speed = 0.3
motor_power = false
`, nil)
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	on, off := true, false
	for name, want := range map[string]config.Driving{
		"a": {CommandTimeout: 0.5, MaxSpeed: 1, MaxTurnRate: 2, MotorPower: &on},
		"b": {CommandTimeout: 0.5, MaxSpeed: 0.3, MaxTurnRate: 2, MotorPower: &off},
	} {
		if diff := cmp.Diff(want, c.Settings(c.Players[0])[name].Driving) + cmp.Diff(want, c.Robot(name).Driving); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	for text, want := range map[string]string{
		"max_speed = 0":                     "max_speed: is 0",
		"max_turn_rate = -1":                "max_turn_rate: is -1",
		"[robot.x]\ncommand_timeout = 4000": "command_timeout: is 4000",
		"motor_power = 1":                   "motor_power: ",
	} {
		if _, problems := config.Parse("c.toml", robotPreamble+text, nil); !strings.Contains(fmt.Sprint(problems), want) {
			t.Errorf("%s: got %v, expected %q", text, problems, want)
		}
	}
}
