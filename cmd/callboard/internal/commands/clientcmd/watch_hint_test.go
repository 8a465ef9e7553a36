package clientcmd

import (
	"fmt"
	"testing"

	"callboard/bridge/node"
	"callboard/bridge/robots"

	"github.com/google/go-cmp/cmp"
)

// What robots have is said once for those that have the same.
func TestRobotHints(t *testing.T) {
	some := func(n int, devices ...robots.Device) (all []node.Robot) {
		for i := range n {
			all = append(all, node.Robot{Robot: robots.Robot{Robot: fmt.Sprintf("r%d", 12-i), Devices: devices}})
		}
		return all
	}
	ranger := robots.Device{Interface: "ranger"}
	for condition, c := range map[string]struct {
		robots []node.Robot
		want   []string
	}{
		"sonar.min < 1":    {some(1, robots.Device{Interface: "position2d", Index: 1}, ranger), []string{"r12 has position2d:1 ranger:0", "a ranger with one element is laser in conditions, one with several is sonar"}},
		"position.x > 1":   {some(1, ranger), []string{"r12 has ranger:0"}},
		"bumper.any":       {some(12, robots.Device{Interface: "power"}), []string{"r1 … r12 (12) have power:0"}},
		"power.volts < 11": {some(2), []string{"r11 r12 have no devices"}},
	} {
		if diff := cmp.Diff(c.want, robotHints(c.robots, condition)); diff != "" {
			t.Errorf("%s: %s", condition, diff)
		}
	}
}
