package failover

import (
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

// sendEvent has a robot's bumpers report one state, and then nothing for 2 s.
func sendEvent(robot *rig.Robot, isPressed bool) {
	robot.PressBumpers(isPressed)
	robot.MuteBumpers(false)
	time.Sleep(2 * rig.Period)
	robot.MuteBumpers(true)
	time.Sleep(2 * time.Second)
}

// sendChange is sendEvent just after a report of the opposite state, which is still in a window.
func sendChange(robot *rig.Robot, isPressed bool) {
	robot.MuteBumpers(false)
	time.Sleep(2 * rig.Period)
	sendEvent(robot, isPressed)
}

func TestWindowAcrossRobotsStopsRobotDuringLastingPress(t *testing.T) {
	for _, when := range []string{
		"fleet_count(historically(bumper.any, 1)) > 0",
		"fleet_count(once(bumper.any, 1)) > 0",
		"fleet_max(elapsed(!bumper.any)) > 1",
		`other("r0", historically(bumper.any, 1) && position.speed < 9)`,
		"historically(bumper.any, 1) && nearest.distance > 1",
		"once(bumper.any, 1) || nearest.distance < 1",
	} {
		eachInterruption(t, when, "takeover", func(s *faultSite) {
			robot := &rig.Robot{Bumpers: 1}
			s.start(s.Player(robot).Table("r0") + limitWhen(when) + bumperEvents)
			sendEvent(robot, false)
			s.wantDriving(robot)
			sendChange(robot, true)
			s.wantStanding(robot, "active")
			sendChange(robot, false)
			s.wantDriving(robot)
		})
	}
}
