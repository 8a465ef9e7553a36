//go:build unix

package mainjob

import (
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

// The broker that answers is neither the registry nor the robot's.
func TestStatusListsRobotsOfUnreachableBrokers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		network := rig.Of(t)
		r := commandtest.NewReloadRig(t)
		brokers := network.Row("", "", network.Player(&rig.Robot{}).Table("r0"))
		brokers[1].AwaitRobots(1)
		brokers[2].Cable.Unplug()
		var status string
		network.Until("r0 is listed as away", func() bool {
			status = string(r.Finish("status", "--broker", brokers[1].URL))
			return strings.Contains(status, "\nrobot r0 state=away ")
		})
		r.Contains(status, " robots=1 away=1 ", `"broker b2 is unreachable"`)
	})
}
