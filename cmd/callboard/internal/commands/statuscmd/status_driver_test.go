package statuscmd

import (
	"regexp"
	"strings"
	"testing"

	"callboard/bridge/node"
	"callboard/bridge/robots"
)

func TestStatusShowsDrivers(t *testing.T) {
	for want, driver := range map[string]*robots.Driver{
		`^$`: nil,
		`^driver r sender=- command=goto until=replaced\n$`:                               {Command: "goto"},
		`sender=a\\x1b command=velocity until="2001-09-0.T..:..:40.5\S+ or disconnected"`: {Name: "a\x1b", Command: "velocity", Until: 1e9 + 0.5, Tied: true},
	} {
		var out strings.Builder
		drivers := driverTable([]node.Robot{{Robot: robots.Robot{Robot: "r", Driver: driver}}})
		if drivers.Lines(&out, "driver"); !regexp.MustCompile(want).MatchString(out.String()) {
			t.Errorf("got %q, want %s", out.String(), want)
		}
	}
}
