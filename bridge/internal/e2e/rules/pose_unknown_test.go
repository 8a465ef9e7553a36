package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

const (
	key = "zeroed_odometry"
	// shownAfter is the time for the reading that shows a zeroing.
	shownAfter = 2 * rig.Period
)

// expectUnknownPose also places the robot, which must then stop at the door.
func (s *poseSite) expectUnknownPose() {
	s.Helper()
	s.expectToStand()
	s.expectRemedy(remedy, true)
	s.expectRemedy(key, true)
	s.Send("r0", "set_odometry", s.robot.trueX(), 0, 0)
	s.expectToReach(atDoor)
}

// park stops the robot 1 m before the door.
func (s *poseSite) park() {
	s.drive(2 * time.Second)
	time.Sleep(2 * time.Second)
}

// switchOff stops the robot and the broker for a while.
func (s *poseSite) switchOff(absence time.Duration, meanwhile func()) {
	s.server.Stop()
	time.Sleep(time.Second)
	s.Active.Stop()
	meanwhile()
	time.Sleep(absence)
	s.server.Start()
	s.startAfter(0)
}

func TestPoseIsUnknownAfterAZeroing(t *testing.T) {
	for name, zero := range map[string]func(*poseSite){
		"reconnect":      (*poseSite).reconnect,
		"battery swap":   func(s *poseSite) { s.disconnectFor(65 * time.Second) },
		"driver restart": func(s *poseSite) { s.robot.restartDriver() },
		"carried home": func(s *poseSite) {
			s.robot.carryHome()
			s.disconnectFor(10 * time.Second)
		},
		"carried home while the broker restarts": func(s *poseSite) { s.switchOff(10*time.Second, s.robot.carryHome) },
		"carried home with odometry that was zero": func(s *poseSite) {
			s.restart()
			time.Sleep(time.Second)
			s.robot.carryHome()
			s.disconnectFor(10 * time.Second)
		},
		"long shutdown": func(s *poseSite) {
			s.Active.Stop()
			s.startAfter(61 * time.Second)
		},
		"restart in motion": func(s *poseSite) {
			s.drive(time.Second)
			s.restart()
		},
		"one reading of 0": func(s *poseSite) {
			s.robot.change(func() { s.robot.keepsOdometry = true })
			s.server.Stop()
			s.robot.change(func() { s.robot.zeroReadings = 1000 })
			s.server.Start()
			s.Active.AwaitRobots(1)
			time.Sleep(time.Second)
			s.robot.change(func() { s.robot.zeroReadings = 0 })
		},
	} {
		for _, blind := range []string{"", "blind = 'ignore'\n"} {
			simulatePose(t, name+" "+blind, func(s *poseSite) {
				s.start(door + blind)
				s.park()
				zero(s)
				time.Sleep(shownAfter)
				s.expectUnknownPose()
			})
		}
	}
}

func TestUnknownPoseLasts(t *testing.T) {
	simulatePose(t, "through interruptions and a changed rule", func(s *poseSite) {
		s.start(door + "blind = 'ignore'\n")
		s.park()
		s.reconnect()
		time.Sleep(shownAfter)
		for _, interrupt := range poseInterruptions() {
			s.expectToStand()
			interrupt(s)
		}
		s.Edit(s.Active.File, "forward = 0", "speed = 0")
		s.Active.Reload()
		s.expectToStand()
		s.Send("r0", "reset_odometry")
		s.expectUnknownPose()
	})
	simulatePose(t, "while its rule is removed", func(s *poseSite) {
		s.start(door)
		s.park()
		s.reconnect()
		time.Sleep(shownAfter)
		s.Edit(s.Active.File, `inside("gate")`, "position.stall")
		s.Active.Reload()
		time.Sleep(time.Second)
		s.Edit(s.Active.File, "position.stall", `inside("gate")`)
		s.Active.Reload()
		s.expectUnknownPose()
	})
	simulatePose(t, "for a rule on moved", func(s *poseSite) {
		s.start(gate + "[[rule]]\nname = 'fast'\nwhen = 'moved(0.2) > 9'\nlimit = { forward = 0 }\n")
		s.park()
		s.reconnect()
		time.Sleep(shownAfter)
		s.expectToStand()
		s.expectRemedy(remedy, true)
	})
	simulatePose(t, "though the robot sets off before the reading that shows it", func(s *poseSite) {
		s.start(door + "blind = 'ignore'\n")
		s.park()
		s.restart()
		time.Sleep(time.Second)
		s.robot.carryHome()
		s.reconnect()
		s.drive(shownAfter)
		s.expectUnknownPose()
	})
	simulatePose(t, "and stops the robot of a latch without latching", func(s *poseSite) {
		s.start(gate + "[[rule]]\nname = 'fence'\nwhen = 'pose.x > 9'\nlatch = true\nblind = 'ignore'\n")
		time.Sleep(2 * time.Second)
		s.park()
		s.reconnect()
		time.Sleep(shownAfter)
		s.expectToStand()
		s.Send("r0", "set_odometry", 1, 0, 0)
		time.Sleep(3 * time.Second)
		s.expectToReach(s.robot.trueX() + 3.5)
	})
}

func TestDriverKeepsItsHeading(t *testing.T) {
	turned := strings.Replace(door, "[-1, 0, 0]", "[-1, 0, -0.6]", 1)
	for name, zero := range map[string]func(*poseSite){
		"driver restart": func(s *poseSite) { s.robot.restartDriver() },
		"reconnect":      (*poseSite).reconnect,
		"reset":          func(s *poseSite) { s.Send("r0", "reset_odometry") },
	} {
		simulatePose(t, name, func(s *poseSite) {
			s.robot.heading = 0.6
			s.start(turned)
			s.expectToReach(atDoor)
			zero(s)
			s.expectToStand()
			s.expectRemedy(remedy, true)
		})
	}
	simulatePose(t, "restart", func(s *poseSite) {
		s.robot.heading = 0.6
		s.start(turned)
		s.park()
		s.restart()
		s.expectToReach(atDoor)
	})
}

func TestSettingsSayWhatAZeroingMeans(t *testing.T) {
	for meaning, overnight := range map[string]func(*pioneer){"origin": (*pioneer).carryHome, "continue": func(*pioneer) {}} {
		simulatePose(t, meaning, func(s *poseSite) {
			s.start(withMeaning(door, meaning))
			s.park()
			s.switchOff(time.Hour, func() { overnight(s.robot) })
			s.expectToReach(atDoor)
		})
		simulatePose(t, meaning+" frees a robot that stands", func(s *poseSite) {
			s.start(door)
			s.park()
			s.switchOff(time.Hour, func() { overnight(s.robot) })
			s.expectToStand()
			s.Edit(s.Active.File, "#r0", key+" = '"+meaning+"'")
			s.Active.Reload()
			s.expectToReach(atDoor)
		})
	}
	simulatePose(t, "odometry that returns to its count is not carried twice", func(s *poseSite) {
		s.start(withMeaning(door, "continue"))
		s.expectToReach(atDoor)
		s.robot.change(func() { s.robot.zeroReadings = 1 })
		s.expectToStand()
	})
}

func TestBrokersOwnBreak(t *testing.T) {
	for name, interrupt := range poseInterruptions() {
		if name == "reconnect" {
			continue
		}
		simulatePose(t, name+" after a long rest", func(s *poseSite) {
			s.start(door)
			s.park()
			time.Sleep(5 * time.Minute)
			interrupt(s)
			s.expectToReach(atDoor)
		})
	}
	for origin, isAtOrigin := range map[string]bool{"[0, 0, 0]": true, "[-0.5, 0, 0]": false} {
		simulatePose(t, "the origin changes to "+origin, func(s *poseSite) {
			s.start(door)
			s.park()
			s.Edit(s.Active.File, "[-1, 0, 0]", origin)
			s.restart()
			if isAtOrigin {
				s.expectToReach(atDoor)
			} else {
				s.expectToStand()
			}
		})
	}
}

func TestOdometryThatWasZeroAlready(t *testing.T) {
	simulatePose(t, "continues by the old origin", func(s *poseSite) {
		s.start(withMeaning(door, "continue"))
		s.park()
		s.restart()
		time.Sleep(time.Second)
		s.Edit(s.Active.File, "[-1, 0, 0]", "[-3, 0, 0]")
		s.restart()
		s.expectToReach(atDoor)
	})
	simulatePose(t, "is reset without harm to the key", func(s *poseSite) {
		s.start(door)
		s.park()
		s.reconnect()
		time.Sleep(shownAfter)
		s.Send("r0", "reset_odometry")
		time.Sleep(shownAfter)
		s.Edit(s.Active.File, "#r0", key+" = 'continue'")
		s.Active.Reload()
		s.expectToReach(atDoor)
	})
}

func TestChainedBrokerKeepsItsLimits(t *testing.T) {
	simulatePose(t, "door", func(s *poseSite) {
		address := s.FreeAddress()
		s.start(strings.Replace(door, "forward = 0", "forward = 0.5", 1) + "[gateway]\nlisten = '" + address + "'\n")
		chained := &poseSite{Site: &rig.Site{Rig: s.Rig, Active: s.Broker("c", rig.PlayerTable(address, "r0")+door+"blind = 'ignore'\n")}, robot: s.robot}
		s.park()
		s.robot.restartDriver()
		time.Sleep(time.Second)
		chained.expectToStand()
		chained.expectRemedy(remedy, true)
		s.Send("r0", "set_odometry", s.robot.trueX(), 0, 0)
		chained.expectToReach(atDoor)
	})
}

func TestRobotThatRestedAtItsOrigin(t *testing.T) {
	for name, zero := range map[string]func(*poseSite){
		"night": func(s *poseSite) { s.switchOff(65*time.Second, func() {}) },
		"reset": func(s *poseSite) { s.Send("r0", "reset_odometry") },
	} {
		simulatePose(t, name, func(s *poseSite) {
			s.robot.odometry = 0.08
			s.start(lane + "[[rule]]\nname = 'door'\nwhen = 'inside(\"gate\")'\nlimit = { forward = 0 }\n")
			time.Sleep(2 * time.Second)
			zero(s)
			s.expectToReach(atDoor)
		})
	}
}

func TestRobotWithoutARuleOnItsPose(t *testing.T) {
	simulatePose(t, "drives on", func(s *poseSite) {
		s.start(gate + "[[rule]]\nname = 'stall'\nwhen = 'position.stall'\nlimit = { forward = 0 }\n")
		s.park()
		s.disconnectFor(65 * time.Second)
		s.expectToReach(s.robot.trueX() + 3.5)
	})
	simulatePose(t, "any more, and without an origin", func(s *poseSite) {
		s.start(strings.Replace(door, "origin = [-1, 0, 0]\n", "", 1))
		s.park()
		s.restart()
		time.Sleep(time.Second)
		s.Edit(s.Active.File, `inside("gate")`, "position.stall")
		s.Active.Reload()
		s.park()
		s.reconnect()
		time.Sleep(time.Second)
		if strings.Contains(s.Active.Log.String(), "pose is unknown") {
			s.Error("its pose is unknown")
		}
	})
}

func TestNeighbourWithAnUnknownPose(t *testing.T) {
	for name, rule := range map[string]string{"near": poseNear, "lane": lane, "near, ignoring blindness": poseNear + "blind = 'ignore'\n"} {
		for _, isLinked := range []bool{false, true} {
			if isLinked && strings.Contains(rule, "ignore") { // another broker only learns that it is unplaced
				continue
			}
			simulatePose(t, fmt.Sprint(name, ", linked: ", isLinked), func(s *poseSite) {
				owner := s.Player(&pioneer{odometry: -7})
				table := owner.Table("r1") + "[robot.r1]\norigin = [9, 0, 0]\n"
				if isLinked {
					s.Active = s.Row(s.Player(s.robot).Table("r0")+rule, table+strings.Replace(rule, "[robot.r0]\norigin = [-1, 0, 0]\n", "", 1))[0]
				} else {
					s.start(table + rule)
				}
				time.Sleep(3 * time.Second)
				s.expectToReach(atDoor)
				owner.Stop()
				time.Sleep(10 * time.Second)
				owner.Start()
				time.Sleep(10 * time.Second)
				s.expectToStand()
				s.expectRemedy("send r1 set_odometry", true)
				s.Send("r1", "set_odometry", 5, 0, 0)
				s.drive(5 * time.Second)
				if s.robot.trueX() < atDoor+1 {
					s.Errorf("it still waits: %s", s.Why("r0"))
				}
			})
		}
	}
}
