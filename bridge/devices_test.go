package bridge_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"callboard/bridge/node"
	"callboard/internal/testing/rig"
)

func TestLimitOnTheDevicesOfARobot(t *testing.T) {
	for _, c := range []struct {
		name    string
		bumpers int    // beside one base
		keys    string // of [[player]]
		up      int
	}{
		{"at the limit", 1023, "robot = 'r0'", 1},
		{"above it", 1024, "robot = 'r0'", 0},
		{"selected", 1024, "robot = 'r0'\ndevices = ['position2d']", 1},
		{"divided", 1024, "robots = { r0 = ['position2d'], r1 = ['bumper'] }", 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				server := r.Player(&rig.Robot{Bumpers: c.bumpers})
				b := r.Broker("b1", fmt.Sprintf("[[player]]\naddress = %q\n%s\n", server.Address, c.keys))
				time.Sleep(2 * time.Second)
				if got := r.RobotsUp(b.URL); got != c.up {
					t.Errorf("%d robots are up, expected %d", got, c.up)
				}
				var robots []node.Robot
				r.Must(r.GetJSON(b.URL+"/api/robots", &robots))
				isListed := strings.Contains(robots[0].Error, "too many devices: robot r0 has 1025, and the limit is 1024")
				warnings := strings.Count(b.Log.String(), "robot refused")
				if c.up == 0 && (!isListed || warnings != 1) {
					t.Errorf("the error is %q, and the log is %s", robots[0].Error, b.Log)
				}
			})
		})
	}
}
