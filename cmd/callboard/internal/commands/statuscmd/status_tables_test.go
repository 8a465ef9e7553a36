package statuscmd

import (
	"regexp"
	"testing"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/robots"
)

func TestStatusListsAReopenedDeviceOnce(t *testing.T) {
	var robot node.Robot
	robot.Devices = []robots.Device{{Interface: "laser", Silent: 90}, {Interface: "laser", Index: 1}}
	robot.Opening = []robots.Opening{{Device: "laser:0", Since: 95}, {Device: "laser:1", Since: 95}, {Device: "sonar:0", Since: 95}}
	got := listRobotDevices(robot, time.Unix(100, 0))
	if !regexp.MustCompile(`^laser:0 \(silent[^)]*\) laser:1 \(opening[^)]*\) sonar:0 \(opening[^)]*\)$`).MatchString(got) {
		t.Errorf("got %q, want each device once", got)
	}
}
