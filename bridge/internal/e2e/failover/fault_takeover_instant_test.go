package failover

import (
	"fmt"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

// takeover is a pair whose active broker fails at some phase of the robot's readings.
type takeover struct {
	*faultSite
	phase time.Duration

	afterStandbyStart func()
}

func eachTakeover(t *testing.T, name string, test func(takeover)) {
	for phase := time.Duration(0); phase < rig.Period; phase += rig.Period / 2 {
		eachInterruption(t, fmt.Sprint(name, " ", phase), "takeover", func(s *faultSite) { test(takeover{faultSite: s, phase: phase}) })
	}
}

// failOver restarts the standby, kills the active broker, and calls probe many times between two readings.
func (s takeover) failOver(probe func(*callboard.Client)) {
	active := s.Paired.AwaitSync()
	s.Active = s.Paired.Sides[1-active]
	s.Active.Stop()
	s.Active.Start()
	s.Paired.AwaitSync()
	client := s.Client(s.Paired.Sides[active], s.Active)
	if s.afterStandbyStart != nil {
		time.Sleep(2 * time.Second)
		s.afterStandbyStart()
	}
	time.Sleep(2*time.Second + s.phase)
	s.Paired.Sides[active].Kill()
	for range 100 {
		probe(client)
		time.Sleep(2 * time.Millisecond)
	}
	if !s.Paired.Standing(1 - active).Active {
		s.Fatal("the standby has not taken over")
	}
}

func (s takeover) wantNoMove(robot *rig.Robot) {
	s.Helper()
	var latest error
	s.failOver(func(client *callboard.Client) { latest = rig.Drive(client, "r0", 0.5, time.Second) })
	s.Must(latest)
	if robot.HasMoved() {
		s.Errorf("the robot drove %.3f m; the rule is %s", robot.X(), s.rule())
	}
}

var scannerFaults = map[string]func(*rig.Player, *rig.Robot){
	"missing": func(server *rig.Player, robot *rig.Robot) {
		server.Stop()
		robot.Lasers = 1
		server.Start()
	},
	"stale": func(_ *rig.Player, robot *rig.Robot) { robot.DelayLastLaser(2 * time.Second) },
}

func TestStoredFaultLimitsFirstCommandAfterTakeover(t *testing.T) {
	for cause, begin := range scannerFaults {
		eachTakeover(t, cause, func(s takeover) {
			robot := &rig.Robot{Lasers: 2}
			server := s.Player(robot)
			s.start(server.Table("r0") + limitWhen(nearWall))
			begin(server, robot)
			s.awaitRule(cause)
			s.wantNoMove(robot)
		})
	}
}

func TestAbsentDeviceHidesNoMissingSensorAtTakeover(t *testing.T) {
	eachTakeover(t, "sonar", func(s takeover) {
		robot := &rig.Robot{Lasers: 2}
		server := s.Player(robot)
		s.start(server.Table("r0") + limitWhen(nearWall+" || position.x > 50 && sonar.min < 1"))
		scannerFaults["missing"](server, robot)
		s.wantStanding(robot, "no laser:1")
		s.wantNoMove(robot)
		s.wantStanding(robot, "no laser:1")
	})
}

func TestHealthyRobotObeysFirstCommandAfterTakeover(t *testing.T) {
	eachTakeover(t, "healthy", func(s takeover) {
		robot := &rig.Robot{Lasers: 2}
		s.start(s.Player(robot).Table("r0") + limitWhen(nearWall))
		s.failOver(func(client *callboard.Client) {
			err := rig.Drive(client, "r0", 0.5, time.Second)
			time.Sleep(time.Millisecond)
			if err == nil && robot.Speed() == 0 {
				s.Fatalf("the robot stands; the rule is %s", s.rule())
			}
		})
		s.wantDriving(robot)
	})
}

func TestBlindCountdownLatchesAtTakeover(t *testing.T) {
	eachTakeover(t, "stale", func(s takeover) {
		robot := &rig.Robot{Lasers: 2}
		s.start(s.Player(robot).Table("r0") + limitWhen(nearWall) + "latch = true\nfor = 60\n")
		robot.CoverLastLaser(true)
		time.Sleep(time.Second)
		robot.DelayLastLaser(2 * time.Second)
		s.awaitRule("stale")
		s.failOver(func(*callboard.Client) {})
		robot.CoverLastLaser(false)
		robot.DelayLastLaser(0)
		s.wantStanding(robot, "clear") // only the latch holds it
	})
}

func TestLimitThatIgnoresBlindnessOutlastsTakeover(t *testing.T) {
	for cause, begin := range scannerFaults {
		eachTakeover(t, cause, func(s takeover) {
			robot := &rig.Robot{Lasers: 2}
			server := s.Player(robot)
			s.start(server.Table("r0") + limitWhen(nearWall) + "blind = \"ignore\"\n")
			robot.CoverLastLaser(true)
			s.awaitRule("active")
			begin(server, robot)
			robot.CoverLastLaser(false)
			time.Sleep(3 * time.Second)
			s.wantStanding(robot, cause)
			s.wantNoMove(robot)
			s.wantStanding(robot, cause)
			if cause == "stale" {
				robot.DelayLastLaser(0)
			} else {
				s.forget()
			}
			s.wantDriving(robot)
		})
	}
}

func TestAwayNeighbourLimitsFirstCommandAfterTakeover(t *testing.T) {
	eachTakeover(t, "away", func(s takeover) {
		const sameWorld = "world = \"yard\"\n"
		robot := new(rig.Robot)
		neighbour := new(rig.Robot)
		neighbour.Place(5)
		server := s.Player(neighbour)
		s.start(s.Player(robot).Table("r0") + sameWorld + server.Table("r1") + sameWorld + limitWhen("nearest.distance < 4.9"))
		neighbour.Place(4.8)
		s.awaitRule("active")
		server.Stop()
		time.Sleep(3 * time.Second)
		s.wantNoMove(robot)
		s.wantStanding(robot, "")
	})
}

func TestSilentMemberLimitsFirstCommandAfterTakeover(t *testing.T) {
	eachTakeover(t, "published", func(s takeover) {
		robot := &rig.Robot{Lasers: 1}
		s.start(s.Player(robot).Table("r0") + limitWhen(nearWall))
		program := s.Client(s.Active)
		scan := map[string]any{"ranges": []float64{3, 3, 3}, "angle_min": -1, "resolution": 1, "max_range": 8}
		for range 10 {
			s.Must(program.Publish(s.Context(), callboard.Reading{Robot: "r0", Interface: "laser", Index: 5, Fields: scan}))
			time.Sleep(rig.Period)
		}
		program.Close()
		s.awaitRule("silent")
		s.wantNoMove(robot)
		s.wantStanding(robot, "laser:5")
	})
}

func TestStoredErrorAppliesAtTakeover(t *testing.T) {
	eachTakeover(t, "motor", func(s takeover) {
		robot := s.startROS(motorError, 0)
		robot.hasError.Store(true)
		s.awaitRule("active")
		robot.hasError.Store(false)
		var state string
		s.failOver(func(*callboard.Client) {
			state = s.rule()
			if strings.HasPrefix(state, "clear") {
				s.Fatal("the rule is clear")
			}
		})
		if !strings.HasPrefix(state, "active") {
			s.Fatalf("the rule is %q", state)
		}
	})
}
