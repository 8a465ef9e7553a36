package rosgraph

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/robots"
	"callboard/player"
)

func TestNumbers(t *testing.T) {
	type list = []robots.Robot
	up := func(name, world string, ordinal uint32) robots.Robot {
		return robots.Robot{Robot: name, World: world, Devices: []robots.Device{{Interface: "position2d", Annotation: player.Annotation{Ordinal: ordinal}}}}
	}
	rover, crate, r2, r10 := up("rover", "w", 1), up("crate", "w", 2), up("r2", "", 0), up("r10", "", 0)
	for name, tt := range map[string]struct {
		lists []list
		idle  bool
		want  string // robot_0 to robot_2
	}{
		"file order":             {lists: []list{{crate, rover}}, want: "rover crate -"},
		"first is not read":      {lists: []list{{crate}}, want: "- crate -"},
		"first comes late":       {lists: []list{{crate}, {crate, rover}}, want: "rover crate -"},
		"simulator starts late":  {lists: []list{{{Robot: "crate"}, {Robot: "rover"}}, {crate, rover}}, want: "rover crate -"},
		"by name, one away":      {lists: []list{{r10, {Robot: "r2"}}, {r10, r2}}, want: "r2 r10 -"},
		"removed":                {lists: []list{{r10, r2}, {r10}}, idle: true, want: "- r10 -"},
		"taken, with clients":    {lists: []list{{r2}, {r2, crate, rover}}, want: "r2 rover crate"},
		"taken, without clients": {lists: []list{{r2}, {r2, crate, rover}}, idle: true, want: "rover crate r2"},
		"two worlds":             {lists: []list{{crate, rover}, {up("a", "a", 1), crate, rover}}, idle: true, want: "rover crate a"},
	} {
		g := New(Config{})
		if !tt.idle {
			g.members[&Member{}] = struct{}{}
		}
		for _, l := range tt.lists {
			g.number(l)
		}
		s, got := build(known{robots: tt.lists[len(tt.lists)-1], numbers: g.numbers}), []string{"-", "-", "-"}
		for n := range got {
			if topic := s.Find(fmt.Sprintf("/robot_%d/cmd_vel", n), everything); topic != nil {
				got[n] = topic.Robot.Name
			}
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %v, want %s", name, got, tt.want)
		}
	}
}
