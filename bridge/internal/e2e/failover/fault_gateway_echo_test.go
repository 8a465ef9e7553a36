package failover

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/server"
)

// laggingRobot is a robot whose stamps all fall behind by a delay.
type laggingRobot struct {
	rig.Robot
	delay         atomic.Int64  // ns
	lastStamp     atomic.Uint64 // its bits
	lacksOdometry atomic.Bool
}

type laggingPublisher struct {
	server.Publisher
	robot *laggingRobot
}

func (r *laggingRobot) Attach(p server.Publisher) { r.Robot.Attach(laggingPublisher{p, r}) }

func (p laggingPublisher) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	if a.Interf == player.InterfacePosition2D && p.robot.lacksOdometry.Load() {
		return
	}
	stamp -= time.Duration(p.robot.delay.Load()).Seconds()
	p.robot.lastStamp.Store(math.Float64bits(stamp))
	p.Publisher.Publish(a, subtype, stamp, payload)
}

// blackboard is the device that a gateway adds.
type blackboard struct{ server.Driver }

func (blackboard) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfaceBlackboard}}
}

func (blackboard) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (s *faultSite) behindOldGateway(robot *laggingRobot) string {
	return s.onOldServer(robot, blackboard{&rig.Robot{}})
}

// onOldServer refuses probes as a server of 0.6 does, and returns the table that reads it.
func (s *faultSite) onOldServer(robot *laggingRobot, others ...server.Driver) string {
	echo := func(_ []server.Driver, answer func(float64, bool)) func() {
		answer(math.Float64frombits(robot.lastStamp.Load()), true)
		return nil
	}
	return s.PlayerWith(server.Config{Drivers: append(others, robot), Probe: echo}).Table("r0")
}

// behindSharedPort serves a robot on one gateway port with another server's robots, and returns the table that reads it and one of those.
func (s *faultSite) behindSharedPort(robot *laggingRobot) string {
	address := s.FreeAddress()
	var tables strings.Builder
	fmt.Fprintf(&tables, "[gateway]\nlisten = %q\n", address)
	tables.WriteString(s.Player(robot).Table("r0"))
	fmt.Fprintf(&tables, "[[player]]\naddress = %q\n[player.robots]\n", s.Player(&rig.Robot{}).Address)
	for i := range 256 {
		fmt.Fprintf(&tables, "other%d = [\"position2d:%d\"]\n", i, i)
	}
	s.Broker("g", tables.String()).AwaitRobots(2)
	return fmt.Sprintf("[[player]]\naddress = %q\n[player.robots]\nr0 = ['position2d:0', 'laser:0']\nr1 = ['position2d:1']\n", address)
}

func TestEchoExcusesNoRealRobot(t *testing.T) {
	routes := map[string]func(*faultSite, *laggingRobot) string{
		"old gateway": (*faultSite).behindOldGateway,
		"shared port": (*faultSite).behindSharedPort,
		"old and new gateway": func(s *faultSite, robot *laggingRobot) string {
			return s.behindGateway("g", s.behindOldGateway(robot))
		},
	}
	for name, route := range routes {
		simulateSite(t, name, func(s *faultSite) {
			robot := &laggingRobot{Robot: rig.Robot{Lasers: 1}}
			s.start(route(s, robot) + limitWhen(nearWall))
			s.wantAlwaysClear()
			s.wantDriving(&robot.Robot)
			growTo(&robot.delay, 2*time.Second)
			s.wantStanding(&robot.Robot, "its gateway cannot show")
			for robot.delay.Add(-int64(10*time.Millisecond)) > 0 {
				time.Sleep(10 * time.Millisecond)
			}
			s.wantDriving(&robot.Robot)

			growTo(&robot.delay, 2*time.Second)
			s.wantStanding(&robot.Robot, "send ROBOT forget")
			robot.delay.Store(0) // or its clock steps forward
			s.wantStanding(&robot.Robot, "send ROBOT forget")
			s.forget()
			s.wantDriving(&robot.Robot)
		})
	}
}

func TestEchoExcusesSimulatorWhoseDevicesAgree(t *testing.T) {
	simulateSite(t, "simulator", func(s *faultSite) {
		robot := &laggingRobot{Robot: rig.Robot{Lasers: 1, Driver: "stage"}}
		s.start(s.behindOldGateway(robot) + limitWhen(nearWall))
		growTo(&robot.delay, 2*time.Second)
		s.wantAlwaysClear()
		robot.lacksOdometry.Store(true)
		growTo(&robot.delay, 4*time.Second)
		s.wantStanding(&robot.Robot, "laser:0 is stale")
		robot.lacksOdometry.Store(false)
		s.wantDriving(&robot.Robot)
		if count := strings.Count(s.Active.Log.String(), "does not pass on"); count != 1 {
			s.Errorf("%d warnings of the gateway, want 1", count)
		}
	})
	simulateSite(t, "without a gateway", func(s *faultSite) {
		robot := &laggingRobot{Robot: rig.Robot{Lasers: 1, Driver: "stage"}}
		s.start(s.onOldServer(robot) + limitWhen(nearWall))
		robot.lacksOdometry.Store(true)
		growTo(&robot.delay, 2*time.Second)
		s.wantAlwaysClear()
	})
}
