package config_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"

	"github.com/google/go-cmp/cmp"
)

func loadPlayerFiles(t *testing.T, texts ...string) (c *config.Config, warnings string) {
	t.Helper()
	var players []config.Player
	for _, text := range texts {
		players = append(players, config.Player{CFG: "cfg_ports_test.go", Open: func(string) ([]byte, error) { return []byte(text + "\n"), nil }})
	}
	c, problems := config.Load("", func(c *config.Config) { c.Players = players })
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	return c, fmt.Sprint(problems)
}

func describePlayers(c *config.Config) (lines []string) {
	for _, p := range c.Players {
		line := strings.TrimPrefix(p.Address, "localhost:")
		for _, name := range p.Names() {
			line += fmt.Sprint(" ", name, p.Robots[name])
		}
		for _, b := range p.Ports.Borrowed {
			line += fmt.Sprintf(" %s=%s:%s", b.AtHome().Addr(), strings.TrimPrefix(b.Address, "localhost:"), b.Addr())
		}
		for _, d := range p.Ports.Lent {
			line += fmt.Sprint(" -", d.Addr())
		}
		lines = append(lines, line)
	}
	return lines
}

func TestRobotsSpanPorts(t *testing.T) {
	const bases = `driver ( name "stage" provides [ "6665:position2d:0" ] model "a" )
		driver ( name "stage" provides [ "6667:position2d:0" ] model "b" )
		`
	for name, test := range map[string]struct {
		text    string
		players []string
		slots   []string
	}{
		"an avoider": {
			bases + `driver ( name "vfh" requires [ "6665:position2d:0" ] provides [ "6666:position2d:0" ] )`,
			[]string{"6665 a[position2d:0 position2d:1] position2d:1=6666:position2d:0", "6667 b[position2d:0]"}, []string{"a", "b", ""},
		},
		"a scanner before its base": {
			`driver ( name "stage" provides [ "6666:ranger:0" ] model "a" )
			` + bases,
			[]string{"6665 a[ranger:0 position2d:0] ranger:0=6666:ranger:0", "6667 b[position2d:0]"}, []string{"", "a", "b"},
		},
		"a scanner between two robots": {
			`driver ( name "stage" provides [ "6665:position2d:0" "6666:ranger:0" ] model "a" )
			driver ( name "stage" provides [ "6667:position2d:0" ] model "b" )`,
			[]string{"6665 a[position2d:0 ranger:0] ranger:0=6666:ranger:0", "6667 b[position2d:0]"}, []string{"a", "", "b"},
		},
		"avoiders that share a port": {
			bases + `driver ( name "vfh" requires [ "6667:position2d:0" ] provides [ "7000:position2d:0" ] )
			driver ( name "wavefront" requires [ "7000:position2d:1" ] provides [ "7000:planner:0" ] )
			driver ( name "vfh" requires [ "6665:position2d:0" ] provides [ "7000:position2d:1" ] )`,
			[]string{
				"6665 a[position2d:0 planner:0 position2d:1] planner:0=7000:planner:0 position2d:1=7000:position2d:1",
				"6667 b[position2d:0 position2d:1] position2d:1=7000:position2d:0",
			}, []string{"a", "b", ""},
		},
		"an avoider on another robot's port": {
			bases + `driver ( name "vfh" requires [ "6665:position2d:0" ] provides [ "6667:position2d:1" ] )`,
			[]string{"6665 a[position2d:0 position2d:1] position2d:1=6667:position2d:1", "6667 b[position2d:0] -position2d:1"}, []string{"a", "b"},
		},
		"a camera, which is not read": {
			bases + `driver ( name "stage" provides [ "6666:camera:0" ] model "a" )`,
			[]string{"6665 a[position2d:0]", "6667 b[position2d:0]"}, []string{"a", "b"},
		},
		"a map beside an avoider": {
			bases + `driver ( name "vfh" requires [ "6665:position2d:0" ] provides [ "6666:position2d:0" ] )
			driver ( name "mapfile" provides [ "6666:map:0" ] )`,
			[]string{"6665 a[position2d:0 position2d:1] position2d:1=6666:position2d:0 map:0=6666:map:0", "6667 b[position2d:0]"}, []string{"a", "b", ""},
		},
		"a driver of two bases": {
			bases + `driver ( name "convoy" requires [ "6665:position2d:0" "6667:position2d:0" ] provides [ "7000:position2d:0" ] )`,
			[]string{"6665 a[position2d:0]", "6667 b[position2d:0]", "7000 port-7000[position2d:0]"}, []string{"a", "b", "port-7000"},
		},
		"a real robot": {
			`driver ( name "p2os" provides [ "position2d:3" ] )
			driver ( name "sicklms200" provides [ "7000:laser:0" ] )
			driver ( name "lasertoranger" requires [ "7000:laser:0" ] provides [ "ranger:0" ] )
			driver ( name "vfh" requires [ "7000:laser:0" "position2d:3" ] provides [ "6666:position2d:0" ] )`,
			[]string{"6665 port-6665[position2d:3 ranger:0 position2d:4] position2d:4=6666:position2d:0", "7000 port-7000[laser:0]"},
			[]string{"port-6665", "port-7000", ""},
		},
	} {
		c, _ := loadPlayerFiles(t, test.text)
		if diff := cmp.Diff(test.players, describePlayers(c)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if diff := cmp.Diff(test.slots, c.GatewaySlots()); diff != "" {
			t.Errorf("%s: gateway ports (-want +got):\n%s", name, diff)
		}
	}
}

func TestPlannerInAnotherPlayerCausesAWarning(t *testing.T) {
	const base = `driver ( name "stage" provides [ "position2d:0" ] model "a" )`
	const planner = `driver ( name "vfh" requires [ "localhost:6665:position2d:0" ] provides [ "7000:position2d:0" ] )`
	if _, warnings := loadPlayerFiles(t, base, planner); !strings.Contains(warnings, "one robot counts as two") {
		t.Errorf("both files cause %s", warnings)
	}
	if _, warnings := loadPlayerFiles(t, planner); warnings != "[]" {
		t.Errorf("the planner's file alone causes %s", warnings)
	}
}
