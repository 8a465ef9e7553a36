package rules

import (
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

func TestPoseIsCarried(t *testing.T) {
	for name, interrupt := range poseInterruptions() {
		simulatePose(t, name+" at the door", func(s *poseSite) {
			if name == "reconnect" { // that break is not the broker's own
				s.start(withMeaning(door, "continue"))
			} else {
				s.start(door)
			}
			s.expectToReach(atDoor)
			interrupt(s)
			s.expectToStand()
			s.expectRemedy(remedy, false)
			s.crash()
			s.expectToStand()
		})
		simulatePose(t, name+" while driving", func(s *poseSite) {
			s.start(withMeaning(door, "continue"))
			s.drive(2 * time.Second)
			interrupt(s)
			if name == "crash" { // no one has seen where it stopped
				s.expectToStand()
				s.expectRemedy(remedy, true)
				s.Send("r0", "set_odometry", s.robot.trueX(), 0, 0)
			}
			s.expectToReach(atDoor)
		})
		simulatePose(t, name+" with intact odometry", func(s *poseSite) {
			s.robot.keepsOdometry = true
			s.start(door)
			s.drive(2 * time.Second)
			interrupt(s)
			s.expectToReach(atDoor)
			if strings.Contains(s.Active.Log.String(), "odometry was zeroed") {
				s.Error("intact odometry was taken for zeroed")
			}
		})
	}
}

func TestLimitIsKeptUntilPlaced(t *testing.T) {
	losses := map[string]func(*poseSite){
		"long absence": func(s *poseSite) { s.disconnectFor(61 * time.Second) },
		"reset":        func(s *poseSite) { s.Send("r0", "reset_odometry") },
		"long shutdown": func(s *poseSite) {
			s.Active.Stop()
			s.startAfter(61 * time.Second)
		},
		"reset after a carry": func(s *poseSite) {
			s.restart()
			time.Sleep(time.Second)
			s.Send("r0", "reset_odometry")
		},
	}
	for name, lose := range losses {
		simulatePose(t, name, func(s *poseSite) {
			s.robot.refusesToSet = name == "reset"
			s.start(door)
			s.expectToReach(atDoor)
			lose(s)
			s.expectToStand()
			for _, interrupt := range []func(){s.reconnect, s.reload, s.restart, s.crash} {
				interrupt()
				s.expectToStand()
			}
			s.expectRemedy(remedy, true)
			s.Send("r0", "set_odometry", s.robot.trueX(), 0, 0)
			s.expectToStand()
			s.expectRemedy(remedy, false)
			s.Send("r0", "set_odometry", 1, 0, 0)
			s.expectToReach(atDoor + 1)
		})
	}
}

func TestKeptLimits(t *testing.T) {
	simulatePose(t, "a changed rule ends one", func(s *poseSite) {
		s.start(door + "blind = 'ignore'\n")
		s.expectToReach(atDoor)
		s.Send("r0", "reset_odometry")
		s.expectToStand()
		s.Edit(s.Active.File, "forward = 0", "speed = 0")
		s.Active.Reload()
		s.expectToReach(2 * atDoor)
	})
	simulatePose(t, "they do not latch", func(s *poseSite) {
		s.start(door + "[[rule]]\nname = 'fence'\nwhen = 'pose.x > 5'\nlatch = true\n")
		s.drive(2 * time.Second)
		s.crash()
		s.expectToStand()
		s.Send("r0", "set_odometry", s.robot.trueX(), 0, 0)
		s.expectToReach(atDoor)
	})
	simulatePose(t, "for another robot's pose", func(s *poseSite) {
		other := s.Player(&pioneer{odometry: -7}).Table("r1") + "[robot.r1]\norigin = [9, 0, 0]\n"
		s.start(other + gate + "[[rule]]\nname = 'near'\nwhen = 'nearest.distance < 1'\nlimit = { forward = 0 }\n")
		s.expectToReach(atDoor)
		s.Send("r1", "reset_odometry")
		s.expectToStand()
		s.crash()
		s.expectToStand()
		s.expectRemedy("callboard send r1 set_odometry X Y YAW", true)
		s.Send("r1", "set_odometry", -6, 0, 0)
		s.expectToReach(atDoor + 1)
	})
}

func TestTakeover(t *testing.T) {
	for _, name := range []string{"carried", "carried, late standby", "kept", "kept, late standby", "unknown", "unknown, late standby"} {
		simulatePose(t, name, func(s *poseSite) {
			text := door
			if strings.HasPrefix(name, "carried") {
				text = withMeaning(door, "continue")
			}
			s.server = s.Player(s.robot)
			pair := s.Pair(rig.PairConfig{Text: s.server.Table("r0") + text})
			active := pair.AwaitSync()
			s.Active = pair.Sides[active]
			standby := pair.Sides[1-active]
			s.expectToReach(atDoor)
			isKept := !strings.HasPrefix(name, "carried")
			if strings.HasPrefix(name, "kept") {
				s.Send("r0", "reset_odometry")
			} else {
				s.reconnect()
			}
			if strings.HasSuffix(name, "late standby") {
				standby.Stop()
				standby.Start()
				pair.AwaitSync()
			}
			s.expectToStand()
			s.Active.Kill()
			s.Active = standby
			s.expectToStand()
			s.expectRemedy(remedy, isKept)
			s.Send("r0", "set_odometry", 1, 0, 0)
			s.expectToReach(atDoor + 1)
		})
	}
}

// A second broker is the Player program here. It also shows that a pose is not carried twice.
func TestGatewayProgram(t *testing.T) {
	for name, command := range map[string][]any{"reset_odometry": nil, "set_odometry": {0, 0, 0}} {
		simulatePose(t, name, func(s *poseSite) {
			address := s.FreeAddress()
			s.start(withMeaning(door, "continue") + "[gateway]\nlisten = '" + address + "'\n")
			program := &poseSite{Site: &rig.Site{Rig: s.Rig, Active: s.Broker("c", rig.PlayerTable(address, "r0")+door)}, robot: s.robot}
			s.drive(2 * time.Second)
			s.reconnect()
			time.Sleep(3 * time.Second)
			program.expectToReach(atDoor)
			program.Send("r0", name, command...)
			s.expectToStand()
			s.expectRemedy(remedy, true)
			program.Send("r0", "set_odometry", 1, 0, 0)
			s.expectToReach(atDoor + 1)
		})
	}
}
