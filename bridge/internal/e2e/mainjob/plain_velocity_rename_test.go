package mainjob

import (
	"slices"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

// addSecondRobot gives the robot's broker a robot r1.
func (s *driveSite) addSecondRobot() (*rig.Robot, *rig.Player) {
	robot := &rig.Robot{}
	server := s.Player(robot)
	s.Edit(s.brokers[0].File, "[[player]]", server.Table("r1")+"[[player]]")
	s.brokers[0].Reload()
	s.edge.AwaitRobots(2)
	return robot, server
}

func TestPlainVelocityFollowsItsRobotWhenNamesAreSwapped(t *testing.T) {
	for name, reloadsAgain := range map[string]bool{"swapped": false, "swapped and reconnected": true} {
		atEitherBroker(t, name, func(s *driveSite) {
			second, server := s.addSecondRobot()
			s.drive(s.program, "", 0.5)
			s.Edit(s.brokers[0].File, server.Table("r1"), server.Table("r0"))
			s.Edit(s.brokers[0].File, s.player.Table("r0"), s.player.Table("r1"))
			s.brokers[0].Reload()
			if reloadsAgain {
				s.Edit(s.brokers[0].File, "[[player]]", "[robot.r1]\nmax_speed = 1\n[[player]]")
				s.brokers[0].Reload()
			}
			s.wantSpeedsAfter(10*time.Second, 0.5)
			s.host.Cable.Crash()
			time.Sleep(100 * time.Millisecond)
			if got := second.Speeds(); len(got) > 0 {
				s.Errorf("the other robot has had the speeds %v", got)
			}
			if got := s.robot.Speeds(); !slices.Equal(got, []float64{0.5, 0}) {
				s.Errorf("the robot has had the speeds %v; expected a stop", got)
			}
		})
	}
}
