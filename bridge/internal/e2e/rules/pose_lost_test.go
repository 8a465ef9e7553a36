package rules

import (
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

const (
	poseNear = gate + "[[rule]]\nname = 'near'\nwhen = 'nearest.distance < 1'\nlimit = { forward = 0 }\n"
	lane     = gate + "[[rule]]\nname = 'lane'\nwhen = 'inside(\"gate\") && fleet_first(inside(\"gate\")) != robot'\nlimit = { forward = 0 }\n"
)

// neighbour returns the tables of r1, which stands in the gate.
func (s *poseSite) neighbour() string {
	return s.Player(&pioneer{odometry: -7}).Table("r1") + "[robot.r1]\norigin = [9, 0, 0]\n"
}

func TestLostNeighbour(t *testing.T) {
	lose := func(s *poseSite) {
		s.expectToReach(atDoor)
		s.Send("r1", "reset_odometry")
		s.expectToStand()
	}
	simulatePose(t, "renamed", func(s *poseSite) {
		other := s.neighbour()
		s.start(other + poseNear + "blind = 'ignore'\n")
		lose(s)
		s.Edit(s.Active.File, other, strings.ReplaceAll(other, "r1", "r2"))
		s.Active.Reload()
		s.expectToStand()
		s.expectRemedy("send r2 set_odometry", true)
		s.Send("r2", "set_odometry", -6, 0, 0)
		s.expectToReach(atDoor + 1)
	})
	simulatePose(t, "while the limit is clear", func(s *poseSite) {
		s.start(s.neighbour() + poseNear)
		time.Sleep(2 * time.Second)
		s.Send("r1", "reset_odometry")
		time.Sleep(time.Second)
		s.expectToStand()
		s.expectRemedy("send r1 set_odometry", true)
	})
	simulatePose(t, "removed", func(s *poseSite) {
		other := s.neighbour()
		s.start(other + poseNear + "[[rule]]\nname = 'end'\nwhen = 'pose.x > 2'\nlimit = { forward = 0 }\n")
		lose(s)
		s.Edit(s.Active.File, other, "")
		s.Active.Reload()
		s.expectToReach(atDoor + 1)
	})
	for name, rule := range map[string]string{"near": poseNear, "lane": lane} {
		simulatePose(t, name+" at another broker", func(s *poseSite) {
			s.Active = s.Row(s.Player(s.robot).Table("r0")+rule, s.neighbour()+strings.Replace(rule, "[robot.r0]\norigin = [-1, 0, 0]\n", "", 1))[0]
			time.Sleep(3 * time.Second)
			lose(s)
			s.expectRemedy("send r1 set_odometry", true)
			s.Send("r1", "set_odometry", -7, 0, 0)
			s.expectToStand()
			s.Send("r1", "set_odometry", 5, 0, 0)
			s.drive(5 * time.Second)
			if s.robot.trueX() < atDoor+1 {
				s.Errorf("it still waits: %s", s.Why("r0"))
			}
		})
	}
}

func TestLostRobot(t *testing.T) {
	simulatePose(t, "replaced", func(s *poseSite) {
		s.start(withMeaning(door, "continue"))
		s.drive(2 * time.Second)
		s.reconnect()
		time.Sleep(time.Second) // a reading shows the zeroing
		s.robot = &pioneer{x: 0.5, odometry: 0.5}
		s.Edit(s.Active.File, s.server.Table("r0"), s.Player(s.robot).Table("r0"))
		s.Active.Reload()
		s.expectToStand()
		s.expectRemedy(remedy, true)
		if !strings.Contains(s.Active.Log.String(), "has another address") {
			s.Error("there is no warning")
		}
		s.Send("r0", "set_odometry", 0.5, 0, 0)
		s.expectToReach(atDoor)
	})
	simulatePose(t, "its driver ignores set_odometry", func(s *poseSite) {
		s.robot.ignoresSet = true
		s.start(door)
		s.expectToReach(atDoor)
		s.Send("r0", "reset_odometry")
		s.expectToStand()
		s.Send("r0", "set_odometry", 1, 0, 0)
		time.Sleep(5 * time.Second)
		s.expectToReach(atDoor + 1)
	})
}

func TestStandbyLatchesOnlyByTheRightPose(t *testing.T) {
	for name, when := range map[string]string{"wrong pose": "pose.x < -0.5", "both poses": "pose.x < 5"} {
		simulatePose(t, name, func(s *poseSite) {
			s.robot.odometry = 1
			s.robot.x = 1
			s.server = s.Player(s.robot)
			pair := s.Pair(rig.PairConfig{Text: s.server.Table("r0") + withMeaning(door, "continue") + "[[rule]]\nname = 'fence'\nlatch = true\nwhen = '" + when + "'\n"})
			active := pair.AwaitSync()
			s.Active = pair.Sides[active]
			standby := pair.Sides[1-active]
			time.Sleep(time.Second)
			s.reconnect()
			standby.Stop()
			standby.Start()
			pair.AwaitSync()
			s.Send("r0", "release")
			time.Sleep(2 * time.Second)
			s.Active.Kill()
			s.Active = standby
			if name == "wrong pose" {
				s.expectToReach(atDoor)
			} else {
				s.expectToReach(1)
			}
		})
	}
}
