package config

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRule(t *testing.T) {
	c, problems := Parse(filepath.Join("etc", "rules.toml"), `
[[rule]]
name = "clear"
when = "laser.min < 0.5"
robots = ["r*"]
for = 0.2
timeout = 2
blind = "ignore"
limit = { forward = 0, turn = 0.5 }
record = { before = 200, keep = "5MB" }
`, nil)
	want := []Rule{{
		Name: "clear", When: "laser.min < 0.5", Robots: []string{"r*"}, For: 0.2, Timeout: 2, Blind: BlindIgnore,
		Limit:  &Limit{Forward: new(0.0), Turn: new(0.5)},
		Record: &Record{Before: 200, After: 5, Longest: 205, Dir: filepath.Join("etc", "clips"), Keep: 5e6},
	}}
	if diff := cmp.Diff(want, c.Rules); diff != "" || len(problems) > 0 {
		t.Error(diff, problems)
	}
}

func TestBadRule(t *testing.T) {
	const named, valid = "[[rule]]\nname = 'a'\n", "[[rule]]\nname = 'a'\nwhen = 'laser.min < 1'\n"
	for text, want := range map[string]string{
		"[[rule]]\nwhen = 'true'\nexpect = 'never'":                "r.toml:1:1: rule[0].name: is missing",
		"[[rule]]\nname = '../a'\nwhen = 'true'\nexpect = 'never'": "r.toml:2:1: rule[0].name: \"../a\" is not a valid rule name",
		named + "expect = 'never'":                                 "r.toml:1:1: rule[0].when: is missing",
		named + "when = 'laser.mn < 1'\nexpect = 'never'":          "r.toml:3:1: rule[0].when: at character 7:",
		named + "when = 'inside(\"dock\")'\nexpect = 'never'":      "r.toml:3:1: rule[0].when:",
		valid:                                        "r.toml:1:1: rule[0]: does nothing",
		valid + "expect = 'always'":                  "r.toml:4:1: rule[0].expect: is \"always\"",
		valid + "limit = {}":                         "r.toml:4:1: rule[0].limit: limits nothing",
		valid + "limit = {foward = 0}":               "rule[0].limit.foward: unknown key; expected perhaps forward",
		valid + "limit = {turn = -1}":                "r.toml:4:10: rule[0].limit.turn: is -1; expected 0 to 100 rad/s",
		valid + "limit = {speed = nan}":              "rule[0].limit.speed: is NaN",
		valid + "limit = {speed = true}":             "rule[0].limit.speed: is true; expected a number, or an expression",
		valid + "limit = {speed = ''}":               "rule[0].limit.speed: is the string",
		valid + "limit.turn = 'laser.mn'":            "r.toml:4:1: rule[0].limit.turn: at character 7:",
		valid + "limit.turn = 'laser.min < 1'":       "rule[0].limit.turn: the result is not a number",
		valid + "limit.turn = '1) + (2'":             "rule[0].limit.turn: at character 2:",
		valid + "limit.speed = 1\ngoals = 'wait'":    "r.toml:5:1: rule[0].goals: is \"wait\"",
		valid + "expect = 'never'\ngoals = 'pause'":  "rule[0].goals: applies only to a limit",
		valid + "latch = false":                      "rule[0]: does nothing",
		valid + "limit.speed = 1\nlatch = 'yes'":     "r.toml:5:1: rule[0].latch: is the string",
		valid + "limit.speed = 1\ntimeout = 0":       "r.toml:5:1: rule[0].timeout: is 0",
		valid + "limit.speed = 1\nrobots = []":       "rule[0].robots: is empty",
		valid + "limit.speed = 1\nblind = 'no'":      "rule[0].blind: is \"no\"",
		valid + "expect = 'never'\nblind = 'ignore'": "rule[0].blind: applies only to a limit",
		valid + "record = {before = -1}":             "rule[0].record.before: is -1",
		valid + "record = {longest = 3}":             "rule[0].record.longest: is 3; expected 15 to",
		valid + "expect = 'never'\n" + strings.Replace(valid, "'a'", "'A'", 1) + "expect = 'never'": "r.toml:6:1: rule[1].name: \"A\" is used twice",
	} {
		c, problems := Parse("r.toml", text, nil)
		if problems.Err() == nil {
			problems = c.CheckConditions()
		}
		if lines := problems.Lines(false); len(lines) != 1 || !strings.Contains(lines[0], want) {
			t.Errorf("%s\ngot %q, want %q", text, lines, want)
		}
	}
}

func TestRuleWarnings(t *testing.T) {
	for keys, want := range map[string]string{
		"latch = true\nblind = 'ignore'":                         "",
		"limit.speed = 'custom.most'\ntimeout.custom = 60":       "",
		"limit.speed = 'let d = laser.min; d / 2 // half'":       "",
		"limit.speed = 1\ngoals = 'pause'\ntimeout.position = 2": "",
		"limit = { speed = 0, turn = 1 }":                        "",
		"limit = { speed = 0 }":                                  "add turn = 0",
		"limit.speed = 'custom.most'\ntimeout = 60":              "(laser, custom)",
	} {
		c, problems := Parse("r.toml", "[[rule]]\nname = 'a'\nwhen = 'laser.min < 1'\n"+keys, nil)
		problems = slices.Concat(problems, c.CheckConditions(), c.Advice())
		got := strings.Join(problems.Lines(true), "\n")
		if problems.Err() != nil || !strings.Contains(got, want) || want == "" && len(problems) > 0 {
			t.Errorf("%s\ngot %v, want %q", keys, problems, want)
		}
	}
}

func TestLatchOnAButtonShouldHaveALimit(t *testing.T) {
	for keys, isAdvised := range map[string]bool{
		"when = 'custom.pressed'":                                  true,
		`when = 'topic("estop").data'`:                             true,
		`when = 'other("button", custom.pressed)'`:                 true,
		"when = 'custom.pressed'\nlimit = { speed = 0, turn = 0 }": false,
		"when = 'bumper.any'":                                      false,
	} {
		c, _ := Parse("r.toml", "[[rule]]\nname = 'a'\nlatch = true\n"+keys, nil)
		advice := strings.Join(c.Advice().Lines(true), "\n")
		if strings.Contains(advice, "add limit = { speed = 0, turn = 0 }") != isAdvised {
			t.Errorf("%s\ngot %q", keys, advice)
		}
	}
}

func TestRuleWithoutRobot(t *testing.T) {
	_, problems := Parse("r.toml", "[[player]]\naddress = 'lab:6665'\nrobot = 'r0'\n[[rule]]\nname = 'a'\nwhen = 'true'\nexpect = 'never'\nrobots = ['r*', 'fork*']", nil)
	if lines := problems.Lines(true); problems.Err() != nil || len(lines) != 1 || !strings.Contains(lines[0], `rule[0].robots[1]: "fork*" matches no robot`) {
		t.Errorf("got %q", lines)
	}
}

func TestLimitsDigest(t *testing.T) {
	const text = "zones.dock = [[0, 0], [1, 0], [1, 1]]\nzones.yard = [[0, 0], [5, 0], [5, 5]]\n[[rule]]\nname = 'a'\nwhen = 'inside(\"dock\")'\nlimit.speed = 0.25\nrecord.dir = 'x'"
	digest := func(old, with string) string {
		c, problems := Parse("r.toml", strings.Replace(text, old, with, 1), nil)
		if err := problems.Err(); err != nil {
			t.Fatal(err)
		}
		return c.LimitsDigest()
	}
	for change, differs := range map[[2]string]bool{{"0.25", "0.3"}: true, {"[1, 1]", "[1, 2]"}: true, {"speed", "turn"}: true,
		{"0.25", "'laser.min'"}: true, {"0.25", "0.25\nlatch = true"}: true, {"0.25", "0.25\ngoals = 'pause'"}: true, {"0.25", "0.25\ngoals = 'end'"}: false,
		{"'x'", "'y'"}: false, {"[5, 5]", "[5, 6]"}: false} {
		if got := digest(change[0], change[1]) != digest("", ""); got != differs {
			t.Errorf("%q: the digest differs: %v", change, got)
		}
	}
	if digest("limit.speed = 0.25", "latch = true") == "" {
		t.Error("a latch has no digest")
	}
	if got := digest("limit.speed = 0.25", ""); got != "" {
		t.Errorf("without limits: %q", got)
	}
}
