package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/internal/problem"
)

// loadMerged loads texts as the files a/f.toml, b/f.toml and so on.
func loadMerged(t *testing.T, override func(*Config), texts ...string) (*Config, problem.List) {
	t.Chdir(t.TempDir())
	var paths []string
	for i, text := range texts {
		dir := string(rune('a' + i))
		paths = append(paths, dir+"/f.toml")
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(paths[i], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return LoadFiles(append(paths, "", "./a/f.toml"), override)
}

func mergedRule(name string) string {
	return "[[rule]]\nname = '" + name + "'\nwhen = 'position.stall'\nrecord = {}\n"
}

func TestMergeKeepsEveryValue(t *testing.T) {
	c, problems := loadMerged(t, nil,
		"",
		"broker.heartbeat = 2\nrobot.r0.max_speed = 1\nzones.x = [[0,0],[1,0],[1,1]]\n"+mergedRule("one"),
		"broker = {heartbeat = 2.0, data = 'd'}\nrobot.r0.max_turn_rate = 3\nzones.x = [[0,0],[1.0,0],[1,1]]\nlimits.condition_length = 4096\n"+mergedRule("two"))
	if problems.Err() != nil || len(c.Rules) != 2 {
		t.Fatalf("%d rules; %v", len(c.Rules), problems)
	}
	paths := []string{c.Rules[0].Record.Dir, c.Rules[1].Record.Dir, c.Broker.Data}
	if !slices.Equal(paths, []string{filepath.Join("b", "clips"), filepath.Join("c", "clips"), filepath.Join("c", "d")}) {
		t.Errorf("the paths are %q", paths)
	}
	if r := c.Robots["r0"]; r.MaxSpeed != 1 || r.MaxTurnRate != 3 || c.Broker.Heartbeat != 2 || !c.Sets("limits.condition_length") {
		t.Errorf("a value is missing in %+v", c)
	}
}

func TestMergeProblems(t *testing.T) {
	const player = "[[player]]\naddress = 'localhost:1'\nrobot = 'r0'\n"
	for _, c := range []struct{ first, second, place, message string }{
		{"broker.id = 'x'", "\nbroker.id = 'y'", "b/f.toml:2:1", "conflicts with a/f.toml:1:1"},
		{"broker.data = 'd'", "broker.data = 'd'", "b/f.toml:1:1", "a/f.toml:1:1, which is relative to another directory"},
		{"zones.x = [[0,0],[1,0],[1,1]]", "zones.x = [[0,0],[2,0],[1,1]]", "b/f.toml:1:1", "conflicts with a/f.toml:1:1"},
		{mergedRule("x"), "[rule]", "b/f.toml:1:1", "conflicts with a/f.toml:1:1"},
		{mergedRule("x"), mergedRule("x"), "b/f.toml:2:1", "the other is rule[0] at a/f.toml:1)"},
		{mergedRule("x"), mergedRule("y") + mergedRule("y"), "b/f.toml:6:1", "the other is rule[0] at b/f.toml:1)"},
		{mergedRule("x"), mergedRule("y") + "wen = 1", "b/f.toml:5:1", "rule[0].wen"},
		{player, player, "b/f.toml:3:1", "player[0].robot at a/f.toml:3)"},
		{"broker.id = 'x'", "\nbroker.listen = 'y'", "b/f.toml:2:1", "broker.listen"},
		{"broker.listen = '0.0.0.0:1'", "broker.insecure = tru", "b/f.toml:1:", "expected TOML"},
	} {
		_, problems := loadMerged(t, nil, c.first, c.second)
		lines := problems.Lines(false)
		if len(lines) != 1 || !strings.HasPrefix(lines[0], c.place) || !strings.Contains(lines[0], c.message) {
			t.Errorf("got %q; expected %q at %s", lines, c.message, c.place)
		}
	}
	if _, problems := loadMerged(t, nil, "[[queue]]\nname = 1", "[[queue]]\ncount = 1"); len(problems) != 2 {
		t.Errorf("got %v; expected a problem in each file", problems)
	}
	badFlag := func(c *Config) { c.Broker.Listen = "y" }
	if _, problems := loadMerged(t, badFlag, "", "broker.listen = 'localhost:1'"); len(problems) != 1 || problems[0].File != "" {
		t.Errorf("got %v; expected a problem of the flag", problems)
	}
}
