package cmdclient

import (
	"strings"
	"testing"

	"callboard/subscribe/protocol"
)

func TestSelection(t *testing.T) {
	for text, want := range map[string][2]string{
		"laser.min":          {"laser.min", "laser.min"},
		" laser.min ":        {"laser.min", "laser.min"},
		"near=laser.min < 1": {"near", "laser.min < 1"},
		"near = a == b":      {"near", "a == b"},
		"a == b":             {"a == b", "a == b"},
		"index==0":           {"index==0", "index==0"},
		"a<=b":               {"a<=b", "a<=b"},
		"a.b=c":              {"a.b=c", "a.b=c"},
		"let x = 1; x":       {"let x = 1; x", "let x = 1; x"},
		"x=":                 {"x", ""},
		"":                   {"", ""},
		"a,b":                {"a,b", "a,b"},
	} {
		if name, expression := Selection(text); name != want[0] || expression != want[1] {
			t.Errorf("%q: %q, %q", text, name, expression)
		}
	}
}

func TestCaret(t *testing.T) {
	long := strings.Repeat("laser.min < 1 && ", 20) + "lasr.max > 3"
	for _, c := range []struct {
		text string
		at   protocol.Position
		want string
	}{
		{"laser.min", protocol.Position{Line: 1, Column: 7}, "\n  laser.min\n        ^"},
		{"a\nbß < c", protocol.Position{Line: 2, Column: 4}, "\n  bß < c\n     ^"},
		{"\ta", protocol.Position{Line: 1, Column: 2}, "\n   a\n   ^"},
		{"a", protocol.Position{Line: 1, Column: 99}, "\n  a\n   ^"},
		{"a", protocol.Position{Line: 3, Column: 1}, ""},
		{" ", protocol.Position{Line: 1, Column: 1}, ""},
		{long, protocol.Position{Line: 1, Column: 341}, "\n  " + long[280:] + "\n  " + strings.Repeat(" ", 60) + "^"},
	} {
		if got := Caret(c.text, c.at); got != c.want {
			t.Errorf("%q: %s", c.text, got)
		}
	}
}
