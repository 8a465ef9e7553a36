package config

import (
	"reflect"
	"strings"
	"testing"
)

func TestScenarioKeepsDeclarations(t *testing.T) {
	c, _ := Parse("a.toml", `[robot.door]
published = true
device.custom.events = false
[robot.r0]
topic."/a/lift" = { period = 0.2, clock = "own" }`, nil)
	text, err := c.Scenario().Text()
	stored, problems := ParseScenario("stored", text)
	if err != nil || len(problems) > 0 || len(stored.Robots) != 2 || !reflect.DeepEqual(stored.Robots, c.Robots) {
		t.Errorf("%v, %v:\n%s", err, problems, text)
	}
}

func TestDoubtfulDeclarations(t *testing.T) {
	const preamble = `[[rule]]
name = "stop"
robots = ["r*"]
when = 'other("button", custom.pressed)'
limit = { speed = 0 }
timeout = { custom = 1 }
[robot.button]
published = true
`
	for line, want := range map[string]string{
		"device.custom.period = 200":               "custom of button has a period of 200 s",
		"device.'custom:0'.period = 2":             "custom:0 of button has a period of 2 s",
		"topic.pressed.events = true":              "has no ROS topics",
		"device.custom.period = 0.2":               "",
		"device.power.period = 200":                "",
		"[robot.oven]\ndevice.custom.period = 200": "",
	} {
		c, problems := Parse("a.toml", preamble+line, nil)
		problems = append(problems, c.CheckConditions()...)
		got := strings.Join(problems.Lines(true), "\n")
		if problems.Err() != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
