package condition

import (
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// lastQuote returns the form that a message recommends.
func lastQuote(message string) string {
	parts := strings.Split(message, "`")
	return parts[max(0, len(parts)-2)]
}

func TestWarningsRecommendAFormWithoutWarnings(t *testing.T) {
	c := newCompiler(t)
	for text, want := range map[string]string{
		"abs(delta(position.yaw, 1)) > 0.7":                 "angle_diff(delta(position.yaw, 1), 0)",
		"delta(imu.yaw * 180 / pi, 1) > 40":                 "angle_diff(delta(imu.yaw, 1), 0) * 57.2958",
		"cos(avg_over(gps.course, 2)) > 0":                  "atan2(avg_over(sin(gps.course), 2), avg_over(cos(gps.course), 2))",
		`fleet_avg(pose.yaw, "r*") > 1`:                     `atan2(fleet_avg(sin(pose.yaw), "r*"), fleet_avg(cos(pose.yaw), "r*"))`,
		"mean(localize.yaws) > 1":                           "atan2(sum(localize.yaws, sin(#)), sum(localize.yaws, cos(#)))",
		"position.yaw - prev.position.yaw > 0.1":            "angle_diff(position.yaw, prev.position.yaw)",
		"position.yaw < prev.position.yaw - 0.1":            "angle_diff(position.yaw, prev.position.yaw - 0.1) < 0",
		`abs(pose.yaw - other("r0", pose.yaw)) > 1`:         `angle_diff(pose.yaw, other("r0", pose.yaw))`,
		"max_over(pose.yaw, 2) - min_over(pose.yaw, 2) > 1": "hypot(avg_over(sin(pose.yaw), 2), avg_over(cos(pose.yaw), 2))",
		"fleet_max(pose.yaw) - fleet_min(pose.yaw) > 1":     "hypot(fleet_avg(sin(pose.yaw)), fleet_avg(cos(pose.yaw)))",
		"abs(position.yaw - pi) < 0.1":                      "angle_diff(position.yaw, pi)",
		"position.yaw > deg(270)":                           "abs(angle_diff(position.yaw, deg(270))) < deg(10)",
		"position.yaw > deg(720)":                           "abs(angle_diff(position.yaw, deg(720))) < deg(10)",
		"position.yaw * 180 / pi > 270":                     "abs(angle_diff(position.yaw, deg(270))) < deg(10)",
		"deg(170) < pose.yaw < deg(190)":                    "abs(angle_diff(pose.yaw, deg(190))) < deg(10)",
		"-pi > nearest.bearing":                             "abs(angle_diff(nearest.bearing, deg(-180))) < deg(10)",
		"fleet_count(imu.yaw > 4) > 0":                      "abs(angle_diff(imu.yaw, deg(229.2))) < deg(10)",
		"sector(laser, -0.8, 0.8) < 1":                      "sector(laser, -46, 46)",
		"let a = 0.5; sector(prev.sonar, -a, a) < 1":        "sector(prev.sonar, -29, 29)",
		"max(filter(laser.ranges, # < 5)) < 1":              "len(filter(laser.ranges, # < 5)) > 0",
		"1 >= max(map(filter(fiducial.xs, # > 0), abs(#)))": "len(map(filter(fiducial.xs, # > 0), abs(#))) > 0",

		`robot == "r*"`:                    `robot startsWith "r"`,
		`"*_left" != nearest.robot`:        `nearest.robot not endsWith "_left"`,
		`world == "cave?"`:                 `world matches "^cave.$"`,
		`let p = "r[0-4]"; robot == p`:     `robot matches "^r[0-4]$"`,
		`robot not in ["a.b", "r*"]`:       `robot not matches "^(a\\.b|r.*)$"`,
		`interface startsWith "position*"`: `interface startsWith "position"`,
		`fleet_first(bumper.any) == "r*"`:  `fleet_first(bumper.any) startsWith "r"`,
		`fleet_count(robot == "r*") > 1`:   `robot startsWith "r"`,
		`robot matches "r1*"`:              `robot startsWith "r1"`,
		`world not matches "^cave*"`:       `world not startsWith "cave"`,
		`robot matches "cave*/r1"`:         `robot matches "^cave.*/r1$"`,
		`robot matches "r?"`:               `robot matches "^r.$"`,
		`robot matches "r1|r2*"`:           `robot matches "^(r1|r2.*)$"`,
		`robot matches "^r1*|^r2$"`:        `robot matches "^(r1.*|r2)$"`,
		`robot not matches "^(r?|cart)"`:   `robot not matches "^(r.|cart)$"`,
		"power.percent < 100% - 20":        "100 - 20",
		"power.percent < 20% + 5":          "20 + 5",
		"laser.min in [1, 2]":              "1 <= laser.min <= 2",
		"laser.min not in [2.5, -1]":       "!(-1 <= laser.min <= 2.5)",
		"laser.min not in 1..2":            "!(1 <= laser.min <= 2)",
		"abs(position.vx) * 2 in [0, 1]":   "0 <= (abs(position.vx) * 2) <= 1",
		"sector(laser, 0, 9) in [1, 2]":    "1 <= sector(laser, 0, 9) <= 2",
		"pose.yaw in [0, deg(90)]":         "0 <= pose.yaw <= deg(90)",
	} {
		p, problem := c.Condition(text)
		if problem != nil {
			t.Fatalf("%s: %v", text, problem)
		}
		if got := p.Warnings(); len(got) != 1 || lastQuote(got[0].Message) != want {
			t.Errorf("%s: %v; want %s", text, got, want)
		}
		if p, problem = c.Expression(want); problem != nil || p.Warnings() != nil {
			t.Errorf("%s is refused or has a warning: %v", want, problem)
		}
	}
}

func TestRightConditionsHaveNoWarnings(t *testing.T) {
	c := newCompiler(t)
	for _, text := range []string{
		"cos(position.yaw - imu.yaw) < 0.9", "let turn = delta(pose.yaw, 1); abs(angle_diff(turn, 0)) > 1", "position.yaw != prev.position.yaw",
		"let d = abs(pose.yaw - imu.yaw); min(d, 2 * pi - d) > 1", "delta(position.yaw, 5) == 0", "delta(imu.pitch, 1) > 0.2",
		"avg_over(abs(position.yaw), 1) > 3", "avg_over(position.vyaw, 1) > 4", "abs(pose.yaw - pi / 2) < 0.1", "-pi <= position.yaw <= pi",
		"position.yaw < 3.1416", "position.yaw + pi > deg(270)", "gps.course > deg(270)", "max_over(position.yaw, 5) > 1",
		"avg_over(angle_diff(pose.yaw, imu.yaw), 2) > 0.1", "sector(laser, -22.5, 22.5) < 1", "sector(laser, -2, 2) < 1",
		"max(filter(laser.ranges, # < 5)) > 1", "let v = filter(laser.ranges, # < 5); len(v) > 0 && max(v) < 1",
		"any(laser.ranges, # < 5) && max(filter(laser.ranges, # < 5)) < 1",
		`robot == "r1"`, `robot in ["r1", "r2"]`, `custom.key == "*"`, `robot matches "^r1*$"`, `robot matches "r1.*"`, `robot matches "r[0-9]*"`,
		`robot matches "r0*1"`, `robot matches "robots?_1"`, `custom.code matches "ab*c"`,
		`robot matches "r1|r2"`, `robot matches "r1|r2.*"`, `robot matches "^(r1|r2*)$"`, `robot matches "r0*1|r2"`, `robot matches "(?:r1|r2)"`,
		"position.x-laser.min < 1", "time-prev.laser.time > 1", "index == 7 % -2",
		"index in [1, 2]", "laser.count in [180, 360]", "any(fiducial.ids, # in [1, 2])", "max(fiducial.ids) in [1, 2]", "custom.mode in [1, 2]",
		`topic("lift").state in [1, 2]`, "round(laser.min) in [1, 2]", "let x = floor(pose.x); abs(x) + 1 in [1, 2]", "laser.max_range in [5, 8]",
		"laser.min in [0, laser.max_range]", `other("r1", laser.count) in [1, 2]`, "laser.count / 2 in [90, 180]", "power.percent in [10, 20, 30]",
	} {
		if p, problem := c.Condition(text); problem != nil {
			t.Errorf("%s: %v", text, problem)
		} else if p.Warnings() != nil {
			t.Errorf("%s: %v", text, p.Warnings())
		}
	}
}

// Each line and each quoted string of the manual's code blocks counts if it compiles.
func TestManualConditionsHaveNoWarnings(t *testing.T) {
	c := newCompiler(t)
	guides, _ := filepath.Glob("../../docs/*/*.md")
	extensions, _ := filepath.Glob("../../docs/extensions/*/*.md")
	codeBlock := regexp.MustCompile("(?s)```.*?```")
	quote := regexp.MustCompile(`'.*?'|".*?"`)
	compiled := 0
	for _, page := range append(guides, extensions...) {
		content, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		code := strings.Join(codeBlock.FindAllString(string(content), -1), "\n")
		texts := strings.Split(code, "\n")
		for _, quoted := range quote.FindAllString(code, -1) {
			texts = append(texts, quoted[1:len(quoted)-1])
		}
		for _, text := range texts {
			p, problem := c.compile(text, true)
			if problem != nil {
				continue
			}
			compiled++
			if p.Warnings() != nil {
				t.Errorf("%s: %s: %v", page, text, p.Warnings())
			}
		}
	}
	if compiled < 100 {
		t.Errorf("found only %d conditions", compiled)
	}
}

func TestHintsLeadToTheRightValue(t *testing.T) {
	for text, want := range map[string]string{
		"pow(laser.front, 3)": "8", "pow(-laser.front, 1 + 1)": "4", "math.pow(laser.front + 1, 2)": "9",
		"time % 4": "2", "(time + 0.5) % (1 + 0.5 * 2)": "0.5", "fmod(time, 1.5)": "1",
		"sonar.min < sonar.max_range": "true", "prev.time": "9", "prev.time < sonar.time": "0", "position.x - prev.x": "0.75",
		"50% * laser.count": "2", "laser.ranges < 1.1": "true", "laser.ranges > 1.1": "false", "not laser.min < 1.1": "false",
	} {
		refusal := valueText(t, text, testEnv())
		if got := valueText(t, lastQuote(refusal), testEnv()); got != want {
			t.Errorf("%s: %s\nThat is %s; want %s", text, refusal, got, want)
		}
	}
}

func TestAngleOrFractionIsNoIndex(t *testing.T) {
	for _, index := range []string{
		"90 * pi / 180", "deg(90) / 2", "laser.bearing * 2", "-3 / 2", "round(laser.bearing)", "(laser.bearing - laser.angle_min) / 2", ":laser.bearing * 2",
	} {
		_, problem := newCompiler(t).Expression("laser.ranges[" + index + "]")
		if problem == nil || !strings.Contains(problem.Message, "must be an integer") {
			t.Errorf("%s: %v; want a refusal", index, problem)
		}
	}
}

func TestComputedIndexIsTruncated(t *testing.T) {
	e := rangesEnv(1, 2, 3, 4, 5)
	e.Time = math.NaN()
	for text, want := range map[string]string{
		"laser.ranges[laser.count / 2]": "3", "let middle = len(sonar.ranges) / 2; sonar.ranges[middle + 1]": "4",
		"laser.ranges[laser.count / 3:laser.count * 0.7]": "[2,3]", "get(ir.ranges, ceil(ir.count / 2))": "4", "laser.ranges[-laser.count / 3]": "5",
		`topic("/scan").ranges[len(topic("/scan").ranges) / 2]`: "3", "2 < laser.ranges[laser.count / 2] < 4": "true",
		"laser.ranges[(laser.bearing - laser.angle_min) / laser.resolution]": "1", "laser.ranges[4 / 2]": "3",
		"laser.ranges[deg(90) / laser.resolution]": "4", "laser.ranges[round(3 / 2)]": "3",
		"bumper.any || laser.ranges[laser.count / 2] == 3": "true",
		"laser.ranges[time / 2:]":                          "failed: a value is NaN; expected an integer",
	} {
		if got := valueText(t, text, e); got != want {
			t.Errorf("%s = %s; want %s", text, got, want)
		}
	}
}
