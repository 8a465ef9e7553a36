package posetest

import (
	"strings"
	"testing"
	"time"
)

// startLocalized returns once a localizer, which reports only when the test says so, has corrected the pose.
func (s *site) startLocalized(settings string) {
	s.robot.hasLocalizer = true
	s.start(strings.Replace(door, "origin = [-1, 0, 0]", settings, 1))
	time.Sleep(time.Second)
	s.robot.localize()
	time.Sleep(time.Second)
}

func TestLastCorrectionOutlastsABreak(t *testing.T) {
	for name, interrupt := range interruptions() {
		simulate(t, name, func(s *site) {
			s.robot.keepsOdometry = true
			s.startLocalized("")
			interrupt(s)
			s.expectToReach(atDoor)
		})
		simulate(t, name+" with pose_source", func(s *site) { // only until the localizer must have reported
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
	zeroings := map[string]func(*site){
		"reboot":         (*site).reconnect,
		"restart":        (*site).restart,
		"driver restart": func(s *site) { s.robot.restartDriver() },
		"reset":          func(s *site) { s.Send("r0", "reset_odometry") },
	}
	remedies := map[string]func(*site){
		"a new correction": func(s *site) { s.robot.localize() },
		"placing":          func(s *site) { s.Send("r0", "set_odometry", s.robot.trueX()-1, 0, 0) },
	}
	for name, zero := range zeroings {
		for remedyName, free := range remedies {
			simulate(t, name+" until "+remedyName, func(s *site) {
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
