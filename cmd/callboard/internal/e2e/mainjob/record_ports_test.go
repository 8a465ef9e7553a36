//go:build unix

package mainjob

import (
	"fmt"
	"net"
	"path/filepath"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestRecordJoinsTheTwoPortsOfARobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		portOf := func(robot *rig.Robot) string {
			_, port, err := net.SplitHostPort(rig.Of(t).Player(robot).Address)
			r.Must(err)
			return port
		}
		const drivers = `driver ( name "stage" provides [ "%s:position2d:0" "%s:laser:0" ] model "a" )` + "\n"
		r.WriteFile("a.cfg", fmt.Sprintf(drivers, portOf(&rig.Robot{}), portOf(&rig.Robot{Lasers: 1, Wall: 2})))
		output := filepath.Join(r.Dir, "a.mcap")
		r.Succeed("record", "-o", output, "--player-cfg", filepath.Join(r.Dir, "a.cfg"), "--duration", "2")
		r.Succeed("query", output, "--robot", "a", "--eventually", "laser.min < 3 && position.x < 1")
	})
}
