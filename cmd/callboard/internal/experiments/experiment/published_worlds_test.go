//go:build unix

package experiment

import (
	"strings"
	"testing"
	"time"
)

// The controller publishes only the door, which opens after 6 s.
func TestDeclaredRobotsAreMembersOfARun(t *testing.T) {
	const rules = "[[rule]]\nname = 'doors'\nrobots = ['r*']\nwhen = 'fleet_count(!custom.open, \"door*\") > 0'\n" +
		"limit = { forward = 0 }\n[robot.door]\npublished = true\n"
	for text, drives := range map[string]bool{rules: true, rules + "[robot.door2]\npublished = true\n": false} {
		world := testWorld(t, "include \"rover.inc\"\nrover ( name \"r0\" pose [ 0 0 0 0 ] )\nrover ( name \"r1\" pose [ 0 1 0 0 ] )\n")
		c := Config{Scenario: in(world), Seeds: []uint64{1}, Duration: 8 * time.Second, Controller: playerProgram("abreast")}
		setRules(&c, text)
		var end float64
		c.Measures = []Measure{{Name: "x", Expression: "pose.x", Sample: func(_ string, _, x float64) { end = x }}}
		runOne(t, c)
		e, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(e.Warnings(), "\n"); strings.Contains(got, "matches no robot") {
			t.Error(got)
		}
		if drives && (end < 0.8 || end > 1) || !drives && end != 0 {
			t.Errorf("it ends at x = %v under\n%s", end, text)
		}
	}
}
