package condition

import (
	"strings"
	"testing"
)

func TestWarnings(t *testing.T) {
	tests := map[string]string{
		"position.yaw > 90":                        "1:16: `position.yaw` is in radians, but 90 looks like degrees: write `deg(90)`",
		"-45 < prev.position.yaw < 1":              "`deg(-45)`",
		"abs(position.yaw - 90) < 0.1":             "`deg(90)`",
		"let a = imu.tilt; let b = 60 / 2; a > b":  "`deg(30)`",
		"any(fiducial.bearings, abs(#) < 10)":      "`deg(10)`",
		"position.yaw in [0, 180]":                 "`deg(180)`",
		"position.vyaw > 45":                       "radians per second",
		"abs(angle_diff(imu.yaw, deg(90))) < 5":    "`deg(5)`",
		"angle_diff(position.yaw, 90) < 0.1":       "`angle_diff` takes radians",
		"cos(gps.latitude) < 0.5":                  "`deg(gps.latitude)`",
		"gps.latitude > deg(48)":                   "`gps.latitude` is in degrees",
		"deg(position.yaw) > 90":                   "already in radians",
		"sector(laser, deg(30), deg(90)) < 1":      "1:15: `sector` takes degrees",
		"sector(sonar, -pi / 4, pi / 4) < 1":       "`pi` is in radians",
		"sector(laser, 0, fiducial.bearing) < 1":   "`fiducial.bearing` is in radians",
		"sector(laser, 0, 1.57) < 1":               "write `90`",
		"time - laser.time > 2":                    "1:1: `time` always equals `laser.time`",
		"sonar.time + 2 < time && sonar.min < 100": "always equals `sonar.time`",
	}
	for _, sound := range []string{
		"position.yaw < 6.3", "position.yaw * 180 / pi > 90", "position.yaw > 90 * pi / 180", "position.yaw < inf",
		"position.vyaw > deg(720)", "position.x > 90", "gps.latitude > 48", "position1d.pos > 90", "len(fiducial.yaws) > 10",
		"sector(laser, -1, 1) < 1", "sector(laser, 0, laser.bearing * 180 / pi) < 1", "let pi = 3; sector(laser, 0, pi) < 1",
		"time - prev.laser.time > 2", "laser.time - prev.laser.time > 2", "time - laser.time > 2 && position.speed > 0",
	} {
		tests[sound] = ""
	}
	for _, x := range Examples() {
		tests[x.Condition] = ""
	}
	for _, kind := range Vocabulary().Kinds {
		for _, f := range kind.Fields {
			if f.Unit == "rad" && f.Type == "number" {
				tests[kind.Name+"."+f.Name+" >= 30"] = "`deg(30)`"
			}
		}
	}
	c := newCompiler(t)
	for text, want := range tests {
		p, problem := c.Condition(text)
		if problem != nil {
			t.Errorf("%s: %v", text, problem)
			continue
		}
		if got := p.Warnings(); len(got) != min(len(want), 1) || want != "" && !strings.Contains(got[0].String(), want) {
			t.Errorf("%s: %v; want %q", text, got, want)
		}
	}
	// A selected expression is evaluated on the readings of its condition.
	if p, _ := c.Expression("time - laser.time"); p.Warnings() != nil {
		t.Errorf("selected expression: %v", p.Warnings())
	}
}
