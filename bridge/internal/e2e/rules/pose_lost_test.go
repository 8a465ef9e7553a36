package posetest

import (
	"strings"
	"testing"
	"time"

	"callboard/bridge/internal/rig"
)

const (
	near = gate + "[[rule]]\nname = 'near'\nwhen = 'nearest.distance < 1'\nlimit = { forward = 0 }\n"
	lane = gate + "[[rule]]\nname = 'lane'\nwhen = 'inside(\"gate\") && fleet_first(inside(\"gate\")) != robot'\nlimit = { forward = 0 }\n"
)

// neighbour returns the tables of r1, which stands in the gate.
func (s *site) neighbour() string {
	return s.Player(&pioneer{odometry: -7}).Table("r1") + "[robot.r1]\norigin = [9, 0, 0]\n"
}

func TestLostNeighbour(t *testing.T) {
	lose := func(s *site) {
		s.expectToReach(atDoor)
		s.Send("r1", "reset_odometry")
		s.expectToStand()
	}
	simulate(t, "renamed", func(s *site) {
		other := s.neighbour()
		s.start(other + near + "blind = 'ignore'\n")
		lose(s)
		s.Edit(s.Active.File, other, strings.ReplaceAll(other, "r1", "r2"))
		s.Active.Reload()
		s.expectToStand()
		s.expectRemedy("send r2 set_odometry", true)
		s.Send("r2", "set_odometry", -6, 0, 0)
		s.expectToReach(atDoor + 1)
	})
	simulate(t, "while the limit is clear", func(s *site) {
		s.start(s.neighbour() + near)
		time.Sleep(2 * time.Second)
		s.Send("r1", "reset_odometry")
		time.Sleep(time.Second)
		s.expectToStand()
		s.expectRemedy("send r1 set_odometry", true)
	})
	simulate(t, "removed", func(s *site) {
		other := s.neighbour()
		s.start(other + near + "[[rule]]\nname = 'end'\nwhen = 'pose.x > 2'\nlimit = { forward = 0 }\n")
		lose(s)
		s.Edit(s.Active.File, other, "")
		s.Active.Reload()
		s.expectToReach(atDoor + 1)
	})
	for name, rule := range map[string]string{"near": near, "lane": lane} {
		simulate(t, name+" at another broker", func(s *site) {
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
	simulate(t, "replaced", func(s *site) {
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
	simulate(t, "its driver ignores set_odometry", func(s *site) {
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
		simulate(t, name, func(s *site) {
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
