package rules

import (
	"strings"
	"testing"
	"time"
)

// startLocalized returns once a localizer, which reports only when the test says so, has corrected the pose.
func (s *poseSite) startLocalized(settings string) {
	s.robot.hasLocalizer = true
	s.start(strings.Replace(door, "origin = [-1, 0, 0]", settings, 1))
	time.Sleep(time.Second)
	s.robot.localize()
	time.Sleep(time.Second)
}

func TestLastCorrectionOutlastsABreak(t *testing.T) {
	for name, interrupt := range poseInterruptions() {
		simulatePose(t, name, func(s *poseSite) {
			s.robot.keepsOdometry = true
			s.startLocalized("")
			interrupt(s)
			s.expectToReach(atDoor)
		})
		simulatePose(t, name+" with pose_source", func(s *poseSite) { // only until the localizer must have reported
			s.robot.keepsOdometry = true
			s.startLocalized("pose_source = 'localize'")
			interrupt(s)
			s.expectToReach(0.5)
			s.robot.localize()
			s.expectToReach(1.1)
		})
	}
}

func TestLocalizedPoseIsUnknownAfterAZeroing(t *testing.T) {
	zeroings := map[string]func(*poseSite){
		"reboot":         (*poseSite).reconnect,
		"restart":        (*poseSite).restart,
		"driver restart": func(s *poseSite) { s.robot.restartDriver() },
		"reset":          func(s *poseSite) { s.Send("r0", "reset_odometry") },
	}
	remedies := map[string]func(*poseSite){
		"a new correction": func(s *poseSite) { s.robot.localize() },
		"placing":          func(s *poseSite) { s.Send("r0", "set_odometry", s.robot.trueX()-1, 0, 0) },
	}
	for name, zero := range zeroings {
		for remedyName, free := range remedies {
			simulatePose(t, name+" until "+remedyName, func(s *poseSite) {
				s.startLocalized("")
				s.drive(time.Second)
				time.Sleep(time.Second)
				zero(s)
				time.Sleep(shownAfter)
				s.expectToStand()
				s.expectRemedy(remedy, true)
				free(s)
				s.expectToReach(atDoor)
			})
		}
	}
}
