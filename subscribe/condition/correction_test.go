package condition

import (
	"strings"
	"testing"
)

var corrections = map[string]string{
	"laser.min < 1 AND position.stall":       "laser.min < 1 and position.stall",
	"NOT bumper.any Or gps.fix = True":       "not bumper.any or gps.fix == true",
	"bumper.any | gps.fix & index <> 1":      "bumper.any || gps.fix && index != 1",
	"inside(“dock”) && robot == ‘r1’":        `inside("dock") && robot == "r1"`,
	`inside(„dock“) && robot == "r1”`:        `inside("dock") && robot == "r1"`,
	`robot == "“a” AND 0,8 ≤ 1m" OR gps.fix`: `robot == "“a” AND 0,8 ≤ 1m" or gps.fix`,
	"−π ≤ position.yaw":                      "-pi <= position.yaw",
	"\ufefflaser.min < 1":                    "laser.min < 1",
	"laser.min < 0,8":                        "laser.min < 0.8",
	"sector(laser,-30,30) < 0,8m":            "sector(laser,-30,30) < 0.8",
	"any(laser.ranges, # < 0,8)":             "any(laser.ranges, # < 0.8)",
	"distance(1,5, 2,5) < min(1,2)":          "distance(1.5, 2.5) < min(1,2)",
	"index in [0,1] AND (laser.min < 0,125)": "index in [0,1] and (laser.min < 0.125)",
	"laser.min < 1m":                         "laser.min < 1",
	"35 cm < laser.min < 700mm":              "0.35 < laser.min < 0.7",
	"position.speed > 3.6km/h":               "position.speed > 1",
	"power.percent < 20% and 5 % 2 == 1":     "power.percent < 20 and 5 % 2 == 1",
	"position.yaw > 30deg":                   "position.yaw > deg(30)",
	"sector(laser, -30°, 30deg) < 1":         "sector(laser, -30, 30) < 1",
	"48° < gps.latitude && imu.tilt > 2,5°":  "48 < gps.latitude && imu.tilt > deg(2.5)",
	"let PI = 3; // AND\nlaser.min ≥ PI":     "let PI = 3; laser.min >= PI",
	"(laser.ranges | count(# < 1m)) > 2":     "(laser.ranges | count(# < 1)) > 2",
	"“laser.min < 1”":                        "laser.min < 1",
	"'laser.min < 1'":                        "laser.min < 1",
	"index<1AND imu.yaw > 0.5π":              "index<1 and imu.yaw > 0.5 * pi",

	"laser.ranges < 1.1":                          "any(laser.ranges, # < 1.1)",
	"bumper.any || 1 + 1 >= sonar.ranges[:3]":     "bumper.any || any(sonar.ranges[:3], 1 + 1 >= #)",
	"laser.ranges > 2m":                           "all(laser.ranges, # > 2)",
	"1 < prev.laser.ranges < 2":                   "any(prev.laser.ranges, 1 < # < 2)",
	"fiducial.ids == 3 &&\n fiducial.ids != 4":    "any(fiducial.ids, # == 3) && all(fiducial.ids, # != 4)",
	"fiducial.ids in [1, 2]":                      "any(fiducial.ids, # in [1, 2])",
	"once(map(ir.ranges, # * 2) < 1, 5)":          "once(any(map(ir.ranges, # * 2), # < 1), 5)",
	"laser.ranges < (custom.limit ?? 1)":          "any(laser.ranges, # < (custom.limit ?? 1))",
	"not laser.min < 1.1":                         "not (laser.min < 1.1)",
	"!laser.min + 1 >= 2 && !bumper.any":          "!(laser.min + 1 >= 2) && !bumper.any",
	"NOT 1 < sector(laser, 0, 9) < 2 or gps.fix":  "not (1 < sector(laser, 0, 9) < 2) or gps.fix",
	`not robot == "r1" and not index in [1, 2]`:   `not (robot == "r1") and not (index in [1, 2])`,
	"not laser.ranges < 1":                        "not (any(laser.ranges, # < 1))",
	"any(laser.ranges, not # < 1)":                "any(laser.ranges, not (# < 1))",
	"r1.laser.min < 1":                            `robot == "r1" && laser.min < 1`,
	"r1.bumper.any || sector(r1.laser, 0, 9) < 1": `robot == "r1" && (bumper.any || sector(laser, 0, 9) < 1)`,
	"r1.laser.ranges < 1":                         `robot == "r1" && any(laser.ranges, # < 1)`,
	"r1.laser.min < laser.min":                    `other("r1", laser.min) < laser.min`,
	"r1.pose.x < r2.pose.x":                       `other("r1", pose.x) < other("r2", pose.x)`,
	`r1.position.stall && distance_to("r1") < 1`:  `other("r1", position.stall) && distance_to("r1") < 1`,
	"robot.laser.min < previous.laser.min":        "laser.min < prev.laser.min",
	"last.laser.min < 1":                          "prev.laser.min < 1",
	"prv.laser.min < 1":                           "prev",
	"position.stall for 1s":                       "min_over(position.stall ? 1 : 0, 1) >= 1",
	"bumper.any || laser.min < 1m FOR 500 ms":     "min_over((bumper.any || laser.min < 1) ? 1 : 0, 0.5) >= 1",
	"position.stall for 2 && laser.min < 1":       "min_over(position.stall ? 1 : 0, 2) >= 1 && laser.min < 1",
	"gps.fix for 1s && bumper.any for 2s":         "min_over(gps.fix ? 1 : 0, 1) >= 1 && min_over(bumper.any ? 1 : 0, 2) >= 1",
	"gps.fix && (bumper.any for 1min)":            "gps.fix && (min_over(bumper.any ? 1 : 0, 60) >= 1)",

	"count(laser.ranges, # < 1) > 50% * laser.count":  "count(laser.ranges, # < 1) > 0.5 * laser.count",
	"count(laser.ranges, # < 1) > 5% of laser.count":  "count(laser.ranges, # < 1) > 0.05 * laser.count",
	"count(laser.ranges, # < 1) / laser.count > 50%":  "count(laser.ranges, # < 1) / laser.count > 0.5",
	"power.percent < prev.power.percent * 90 percent": "power.percent < prev.power.percent * 0.9",
	"avg_over(power.percent, 5) < 20%":                "avg_over(power.percent, 5) < 20",

	"position.stall for 2m":                    "min_over(position.stall ? 1 : 0, 120) >= 1",
	"laser.min < 2m for 1,5 m":                 "min_over((laser.min < 2) ? 1 : 0, 90) >= 1",
	"position.stall for 1m30.5s":               "min_over(position.stall ? 1 : 0, 90.5) >= 1",
	"gps.fix for 1 hour 2 mins and bumper.any": "min_over(gps.fix ? 1 : 0, 3720) >= 1 and bumper.any",
	"avg_over(laser.min - 1m, 2m) < 2m":        "avg_over(laser.min - 1, 120) < 2",
	"once(sector(laser, 0, 9) < 1m, 1m)":       "once(sector(laser, 0, 9) < 1, 60)",
	"age(laser) > 2m && laser.min < 2m":        "age(laser) > 120 && laser.min < 2",
	"2m < time":                                "120 < time",
	"position.speed * age(laser) > 2m":         "position.speed * age(laser) > 2",
	"position.stall for 2km":                   "",
	"once(bumper.any, 2cm)":                    "",

	"power.percent < 100% - 20%":               "power.percent < 100 - 20",
	"power.percent < 10%+5%+1%":                "power.percent < 10+5+1",
	"power.percent < 100 % - 20 %":             "power.percent < 100 - 20",
	"100%-power.percent > 20%":                 "100-power.percent > 20",
	"power.percent < 100% - 20 AND gps.fix":    "power.percent < 100 - 20 and gps.fix",
	"laser.min / laser.max > 100% - 20%":       "laser.min / laser.max > 1 - 0.2",
	"power.percent < 20% + 7 % -2 AND gps.fix": "power.percent < 20 + 7 % -2 and gps.fix",
	"index == 7%-2 AND power.percent < 20%":    "index == 7%-2 and power.percent < 20",
	"custom.level < 100% - 20 AND gps.fix":     "",
	"custom.level < 100% - 20% * laser.count":  "",

	"port-6665.laser.min < 1":               `robot == "port-6665" && laser.min < 1`,
	"i1-r0.laser.min < 1":                   `robot == "i1-r0" && laser.min < 1`,
	"robot-a.laser.min < 1m":                `robot == "robot-a" && laser.min < 1`,
	"pi-2m-3.laser.min < 1":                 `robot == "pi-2m-3" && laser.min < 1`,
	"sector(max-a.laser, 0, 9) < 1":         `robot == "max-a" && sector(laser, 0, 9) < 1`,
	"port-6665.pose.x-port-6666.pose.x < 1": `other("port-6665", pose.x)-other("port-6666", pose.x) < 1`,
	"pose.x-i1-r0.pose.x < 1":               `pose.x-other("i1-r0", pose.x) < 1`,
	"pi-r1.pose.yaw < pose.yaw":             `pi-other("r1", pose.yaw) < pose.yaw`,
	"let a = 1; a-r1.pose.x < pose.x":       `let a = 1; a-other("r1", pose.x) < pose.x`,
	"position.x-laser.min < 1m":             "position.x-laser.min < 1",

	"battery < 20%":        "power.percent",
	"battery < 20":         "power.percent",
	"battery.voltage < 11": "power.volts",
	"lidar.front < 1":      "laser.front",
	"position.theta > 1":   "yaw",

	// These have no single correction that is valid and printable.
	"blobfinder.area > 1,500":          "",
	"distance(1,5,2) < 1":              "",
	"laser.min < 1parsec":              "",
	"custom.level < 20%":               "",
	"power.percent / 100 < 20%":        "",
	"laser.ranges < sonar.ranges":      "",
	"any(ir.ranges, laser.ranges < #)": "",
	"position.stall for 2 fortnights":  "",
	"r1.laser.min":                     "",
	"zzzzz ≤ 1":                        "",
	"robot = '\x1b[2J'":                "",
}

func TestCorrections(t *testing.T) {
	c := newCompiler(t)
	for text, want := range corrections {
		_, problem := c.Condition(text)
		if problem == nil {
			t.Errorf("%q compiles", text)
			continue
		}
		if _, got, _ := strings.Cut(strings.TrimSuffix(problem.Message, "`?"), "did you mean `"); got != want {
			t.Errorf("%q: %v; want the suggestion %q", text, problem, want)
		}
	}
}

func TestAdvice(t *testing.T) {
	c := newCompiler(t)
	for text, want := range map[string]string{
		"robot == 'ä' AND\nlaser.min < 1m": "1:14: write `and` instead of `AND`; numbers take no unit: did you mean",
		"lasr.min < 1 && True":             "1:1: unknown name `lasr`",
		"blobfinder.area > 1,500":          "no thousands separator",
		"distanse(1,2) < 1":                "unknown function `distanse`",
		`prev.inside("dock")`:              "the trigger `rising` or `change`",
		"prev.distance(1, 2) < 1":          "hypot(prev.position.x - x",
		"prev.laser.sector(1, 2) < 1":      "sector(prev.laser,",
		"math.sqrt(2) < 1":                 "write `sqrt(a)`",
		"r1.laser.min":                     "`robot == \"r1\"`, or read its value for every robot with `other(\"r1\", laser.min)`",
		"position.stall for 1s":            "`for` is not an operator: remove it and set the option `for` (`--for 1`)",
		"position.stall for 2m":            "(`--for 120`)",
		`robot matches "*_left|*_right"`:   "write `robot matches \"^(.*_left|.*_right)$\"`",
		"custom.level < 20%":               "write `20` for a value in percent, or `0.2` for a fraction",
		"gps.fix &&\n laser.ranges < 1":    "2:15: a list cannot be compared with one value",
		"not laser.min || gps.fix":         "`not` takes true or false",
		`robot matches "*_left"`:           "write `robot endsWith \"_left\"`",
		"50% * laser.count":                "numbers take no unit, so write the share as `0.5`",
		"hypot(1) < 1":                     "called with 1 argument;",
	} {
		if _, problem := c.Condition(text); problem == nil || !strings.Contains(problem.Error(), want) {
			t.Errorf("%q: %v; want %q", text, problem, want)
		}
	}
	for word, name := range synonyms {
		if _, problem := c.Expression(name); problem != nil {
			t.Errorf("%s suggests %s: %v", word, name, problem)
		}
	}
}

// Correcting changes an error's message, never whether a text is accepted.
func FuzzCorrection(f *testing.F) {
	for text := range corrections {
		f.Add(text)
	}
	c := newCompiler(f)
	f.Fuzz(func(t *testing.T, text string) {
		_, want := c.compile(text, true)
		_, got := c.Condition(text)
		if (got == nil) != (want == nil) || got != nil && (got.Code != want.Code || got.Message == "") {
			t.Errorf("%q: %v; without correction: %v", text, got, want)
		}
	})
}
