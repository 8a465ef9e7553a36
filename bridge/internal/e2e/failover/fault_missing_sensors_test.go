package failover

import (
	"fmt"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

const bumperEvents = "[robot.r0]\ndevice.bumper.events = true\n"

var bumperConditions = []string{"bumper.any", "once(bumper.any, 1)", "fleet_count(bumper.any) > 0"}

// reconnect restarts a robot's server around a change of its devices.
func reconnect(server *rig.Player, change func()) {
	server.Stop()
	change()
	server.Start()
	time.Sleep(3 * time.Second)
}

func TestKnownMissingSensorHidesNoOtherAtTakeover(t *testing.T) {
	const farBump = " || position.x > 50 && bumper.any"
	rules := map[string]string{
		"readings":     limitWhen(nearWall + farBump),
		"ticks":        limitWhen(nearWall + farBump + " || nearest.distance < 0.1"),
		"fleet":        limitWhen("fleet_count(" + nearWall + farBump + ") > 0"),
		"fleet window": limitWhen("fleet_count(once(" + nearWall + ", 0.2)" + farBump + ") > 0"),
		"window":       limitWhen("once(" + nearWall + ", 0.2)" + farBump),
	}
	for name, rule := range rules {
		eachTakeover(t, name, func(s takeover) {
			robot := &rig.Robot{Lasers: 2, Bumpers: 2}
			server := s.Player(robot)
			s.start(server.Table("r0") + rule)
			reconnect(server, func() { robot.Lasers = 1 })
			s.afterStandbyStart = func() { reconnect(server, func() { robot.Bumpers = 1 }) }
			s.wantNoMove(robot)
			s.wantStanding(robot, "forget")
			s.forget()
			s.wantDriving(robot)
		})
	}
}

func TestRuleFalseWithoutMissingSensorStaysClearAtTakeover(t *testing.T) {
	eachTakeover(t, "events", func(s takeover) {
		robot := &rig.Robot{Lasers: 1, Bumpers: 1}
		server := s.Player(robot)
		s.start(server.Table("r0") + limitWhen("bumper.any && "+nearWall) + bumperEvents)
		reconnect(server, func() { robot.Lasers = 0 })
		s.afterStandbyStart = func() { robot.MuteBumpers(true) }
		s.failOver(func(*callboard.Client) {})
		s.wantDriving(robot)
	})
}

func TestForgetFreesRobotWithoutAnotherEvent(t *testing.T) {
	for _, when := range bumperConditions {
		eachInterruption(t, when, "takeover", func(s *faultSite) {
			robot := &rig.Robot{Bumpers: 2}
			server := s.Player(robot)
			s.start(server.Table("r0") + limitWhen(when) + bumperEvents)
			reconnect(server, func() { robot.Bumpers = 1 })
			robot.MuteBumpers(true)
			s.wantStanding(robot, "forget")
			s.forget()
			s.wantDriving(robot)
		})
	}
}

// Without the selected scanner, the other one answers for the sector. The latest test did not use it.
func TestForgottenScannerLiftsNoLimitBeforeNextTest(t *testing.T) {
	eachTakeover(t, "selected", func(s takeover) {
		robot := &rig.Robot{Lasers: 2, Bumpers: 2}
		server := s.Player(robot)
		s.start(server.Table("r0") + limitWhen("bumper.any || laser.front < 0.5") + `devices = ["bumper", "laser:1"]` + "\n")
		reconnect(server, func() {
			robot.Lasers = 1
			robot.Bumpers = 1
			robot.CoverLastLaser(true)
		})
		s.awaitRule("missing")
		time.Sleep(s.phase)
		client := s.Client(s.Active)
		s.Must(rig.Drive(client, "r0", 0.5, time.Second))
		s.forget()
		if _, err := client.Command(s.Context(), callboard.Command{Robot: "r0", Name: "forget"}); err == nil {
			s.Fatal("a second forget has dropped something")
		}
		s.wantStanding(robot, "active")
		if robot.HasMoved() {
			s.Fatalf("the robot drove %.3f m", robot.X())
		}
	})
}

func TestMissingEventSensorLimitsAfterTakeover(t *testing.T) {
	for _, when := range append([]string{"fleet_count(once(bumper.any, 1)) > 0"}, bumperConditions...) {
		eachTakeover(t, when, func(s takeover) {
			robot := &rig.Robot{Bumpers: 2}
			server := s.Player(robot)
			s.start(server.Table("r0") + limitWhen(when) + bumperEvents)
			reconnect(server, func() { robot.Bumpers = 1 })
			s.afterStandbyStart = func() { robot.MuteBumpers(true) }
			s.wantNoMove(robot)
			s.wantStanding(robot, "no bumper:1")
			s.forget()
			robot.MuteBumpers(false)
			s.wantDriving(robot)
		})
	}
}

// The window has followed the press without a further event, so forgetting the other bumper frees no robot.
func TestFleetWindowKeepsAPressAfterForget(t *testing.T) {
	eachInterruption(t, "pressed", "takeover", func(s *faultSite) {
		robot := &rig.Robot{Bumpers: 2}
		server := s.Player(robot)
		s.start(server.Table("r0") + limitWhen("fleet_count(elapsed(!bumper.any) > 1) > 0") + bumperEvents)
		reconnect(server, func() { robot.Bumpers = 1 })
		robot.PressBumpers(true)
		time.Sleep(2 * rig.Period)
		robot.MuteBumpers(true)
		s.wantStanding(robot, "active")
		s.forget()
		s.wantStanding(robot, "active")
		robot.PressBumpers(false)
		robot.MuteBumpers(false)
		s.wantDriving(robot)
	})
}

func TestWindowOfOneSensorDecidesNothingForMissingOne(t *testing.T) {
	windows := []string{
		"historically(bumper.any, 1)",
		"historically(laser.min < 0.5, 1)",
		"historically(laser.front < 0.5, 1)",
		"!once(laser.min > 0.5, 1)",
		"max_over(laser.min, 1) < 0.5",
		"count_over(laser.min > 0.5, 1) < 3",
		"elapsed(laser.min > 0.5) > 1",
	}
	for _, window := range windows {
		for _, when := range []string{window, window + " || nearest.distance < 0.1", "fleet_count(" + window + ") > 0"} {
			eachInterruption(t, when, "crash", func(s *faultSite) {
				robot := &rig.Robot{Lasers: 2, Bumpers: 2}
				server := s.Player(robot)
				s.start(server.Table("r0") + limitWhen(when))
				reconnect(server, func() {
					robot.Lasers = 1
					robot.Bumpers = 1
				})
				s.wantStanding(robot, "forget")
				s.forget()
				s.wantDriving(robot)
			})
		}
	}
}

func TestWindowAroundFleetFunctionFollowsEventsAfterForget(t *testing.T) {
	eachInterruption(t, "pressed", "takeover", func(s *faultSite) {
		robot := &rig.Robot{Bumpers: 2}
		server := s.Player(robot)
		s.start(server.Table("r0") + limitWhen("historically(fleet_count(bumper.any) > 0, 1)") + bumperEvents)
		reconnect(server, func() { robot.Bumpers = 1 })
		s.wantStanding(robot, "forget")
		s.forget()
		sendEvent(robot, true)
		s.wantStanding(robot, "active")
		sendEvent(robot, false)
		s.wantDriving(robot)
	})
}

func TestForgetReachesStandbyThatNeverHadTheSensor(t *testing.T) {
	for _, when := range bumperConditions {
		eachTakeover(t, when, func(s takeover) {
			robot := &rig.Robot{Bumpers: 2}
			server := s.Player(robot)
			s.start(server.Table("r0") + limitWhen(when) + bumperEvents)
			reconnect(server, func() { robot.Bumpers = 1 })
			active := s.Active
			standby := s.Paired.Sides[1-s.Paired.AwaitSync()]
			standby.Stop()
			standby.Start()
			time.Sleep(500 * time.Millisecond) // it gets readings, but not yet the active broker's state
			robot.MuteBumpers(true)
			time.Sleep(3*time.Second + s.phase)
			s.forget()
			s.wantDriving(robot)
			active.Kill()
			s.Active = standby
			time.Sleep(time.Second)
			s.wantDriving(robot)
		})
	}
}

func TestWindowKeepsSampleFromBeforeFirstEvent(t *testing.T) {
	const window = "once(position.x > 5 || bumper.any, 10)"
	for _, when := range []string{window, window + " || nearest.distance < 0.1", "fleet_count(" + window + ") > 0"} {
		for bumpers := 1; bumpers <= 2; bumpers++ {
			eachInterruption(t, fmt.Sprint(when, " ", bumpers), "crash", func(s *faultSite) {
				robot := &rig.Robot{Bumpers: 2}
				server := s.Player(robot)
				s.start(server.Table("r0") + limitWhen(when) + bumperEvents)
				robot.MuteBumpers(true)
				reconnect(server, func() { robot.Bumpers = bumpers })
				robot.Place(6)
				time.Sleep(time.Second)
				robot.Place(2)
				time.Sleep(time.Second)
				robot.MuteBumpers(false)
				if bumpers == 1 {
					s.forget()
				}
				s.wantStanding(robot, "active")
				time.Sleep(10 * time.Second)
				s.wantDriving(robot)
			})
		}
	}
}
