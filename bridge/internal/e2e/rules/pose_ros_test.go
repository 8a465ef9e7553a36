package rules

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/internal/testing/rig"
	"callboard/player"
)

// rosBase serves the robot through a bridge that relays no /clock.
type rosBase struct {
	*poseSite
	isDown    atomic.Bool
	mapToOdom atomic.Pointer[roslivetest.Pose] // nil: there is no localizer
}

func (s *poseSite) serveROS() (*rosBase, string) {
	base := &rosBase{poseSite: s}
	bridge := roslivetest.New(s.Rig, roslivetest.Config{Published: func(_, _ string, twist []byte) {
		s.robot.change(func() { s.robot.speed = math.Float64frombits(binary.LittleEndian.Uint64(twist)) })
	}})
	bridge.Advertise("/odom", "nav_msgs/Odometry")
	bridge.Advertise("/tf", "tf2_msgs/TFMessage")
	bridge.Advertise("/cmd_vel", "geometry_msgs/Twist")
	bridge.SetNodes("/cmd_vel", nil, []string{"/base"})
	s.Go(func(ctx context.Context) error {
		for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
			state := s.robot.advance()
			now, at := time.Now().UnixNano(), roslivetest.Pose{X: state.Pos.Px}
			if correction := base.mapToOdom.Load(); correction != nil {
				bridge.Publish("/tf", bridge.Transform(now, "map", "odom", *correction))
				bridge.Publish("/tf", bridge.Transform(now, "odom", "base_link", at))
			}
			if !base.isDown.Load() {
				bridge.Publish("/odom", bridge.Odometry(now, "odom", "base_link", at, state.Vel.Px, 0))
			}
		}
		return nil
	})
	return base, fmt.Sprintf("[[ros]]\naddress = %q\nrobot = 'r0'\noutput = '/cmd_vel'\n", bridge.URL)
}

func (b *rosBase) start(text string) {
	b.Use(b.Broker("b", text))
	b.Active.AwaitRobots(1)
}

func (b *rosBase) restartBase(absence time.Duration) {
	b.isDown.Store(true)
	b.robot.Close(player.Addr{})
	time.Sleep(absence)
	b.isDown.Store(false)
}

func TestROSBaseRestarts(t *testing.T) {
	simulatePose(t, "it continues", func(s *poseSite) {
		base, table := s.serveROS()
		base.start(table + withMeaning(door, "continue"))
		s.drive(2 * time.Second)
		base.restartBase(2 * time.Second)
		s.expectToReach(atDoor)
		s.restart()
		s.expectToStand()
	})
	for _, absence := range []time.Duration{2 * time.Second, 61 * time.Second} {
		simulatePose(t, fmt.Sprint("its simulation restarts in ", absence), func(s *poseSite) {
			base, table := s.serveROS()
			base.start(table + door)
			s.expectToReach(atDoor)
			s.robot.carryHome()
			base.restartBase(absence)
			s.expectToStand()
			s.expectRemedy(remedy, true)
			s.Send("r0", "set_odometry", -1, 0, 0)
			s.restart()
			s.expectToReach(atDoor + 1)
		})
	}
}

func TestROSRobotIsPlacedWithoutItsLocalizer(t *testing.T) {
	simulatePose(t, "door", func(s *poseSite) {
		base, table := s.serveROS()
		base.mapToOdom.Store(&roslivetest.Pose{X: -1})
		base.start(table + strings.Replace(door, "origin = [-1, 0, 0]", "", 1))
		time.Sleep(3 * time.Second)
		s.park()
		s.Active.Stop()
		base.mapToOdom.Store(nil)
		s.robot.restartDriver()
		s.startAfter(time.Second)
		s.expectToStand()
		s.Send("r0", "set_odometry", s.robot.trueX()-1, 0, 0)
		s.expectToReach(atDoor)
	})
}

func TestROSLocalizerFollowsAZeroing(t *testing.T) {
	for _, isPlaced := range []bool{false, true} {
		simulatePose(t, fmt.Sprint("placed: ", isPlaced), func(s *poseSite) {
			base, table := s.serveROS()
			base.mapToOdom.Store(&roslivetest.Pose{X: -1})
			base.start(table + strings.Replace(door, "origin = [-1, 0, 0]", "pose_source = 'localize'", 1))
			time.Sleep(3 * time.Second)
			s.expectToReach(atDoor)
			s.robot.restartDriver()
			s.expectToStand()
			s.restart()
			s.expectToStand()
			s.expectRemedy("localizer", true)
			if isPlaced { // both say that it is 1 m before the gate
				s.Send("r0", "set_odometry", 0, 0, 0)
			} else {
				base.mapToOdom.Store(&roslivetest.Pose{X: 0.001})
			}
			s.expectToReach(atDoor + 1)
		})
	}
}
