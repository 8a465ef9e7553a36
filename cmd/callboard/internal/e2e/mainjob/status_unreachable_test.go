//go:build unix

package main

import (
	"strings"
	"testing"

	"callboard/bridge/rigtest"
)

// The broker that answers is neither the registry nor the robot's.
func TestStatusListsRobotsOfUnreachableBrokers(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		rig := rigtest.Of(t)
		r := newReloadRig(t)
		brokers := rig.Row("", "", rig.Player(&rigtest.Robot{}).Table("r0"))
		brokers[1].AwaitRobots(1)
		brokers[2].Cable.Unplug()
		var status string
		rig.Until("r0 is listed as away", func() bool {
			status = string(r.finish("status", "--broker", brokers[1].URL))
			return strings.Contains(status, "\nrobot r0 state=away ")
		})
		r.contains(status, " robots=1 away=1 ", `"broker b2 is unreachable"`)
	})
}
