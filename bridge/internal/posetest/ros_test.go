package posetest

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/internal/rig"
	"callboard/player"
	"callboard/player/roslive/roslivetest"
)

func TestROSBaseRestarts(t *testing.T) {
	simulate(t, "door", func(s *site) {
		bridge := roslivetest.New(s.Rig, roslivetest.Config{Published: func(_, _ string, twist []byte) {
			s.robot.mu.Lock()
			defer s.robot.mu.Unlock()
			s.robot.speed = math.Float64frombits(binary.LittleEndian.Uint64(twist))
		}})
		bridge.Advertise("/odom", "nav_msgs/Odometry")
		bridge.Advertise("/cmd_vel", "geometry_msgs/Twist")
		bridge.SetNodes("/cmd_vel", nil, []string{"/base"})
		var isDown atomic.Bool
		s.Go(func(ctx context.Context) error {
			for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
				if state := s.robot.advance(); !isDown.Load() {
					bridge.Publish("/odom", bridge.Odometry(time.Now().UnixNano(), "odom", "base_link", roslivetest.Pose{X: state.Pos.Px}, state.Vel.Px, 0))
				}
			}
			return nil
		})
		restartBase := func(absence time.Duration) {
			isDown.Store(true)
			s.robot.Close(player.Addr{})
			time.Sleep(absence)
			isDown.Store(false)
		}
		s.broker = s.Broker("b", fmt.Sprintf("[[ros]]\naddress = %q\nrobot = 'r0'\noutput = '/cmd_vel'\n", bridge.URL)+door)
		s.broker.AwaitRobots(1)
		s.drive(2 * time.Second)
		restartBase(2 * time.Second)
		s.expectToReach(atDoor)
		s.restart()
		s.expectToStand()
		restartBase(61 * time.Second)
		s.expectToStand()
		s.expectRemedy(remedy, true)
		s.send("r0", "set_odometry", 1, 0, 0)
		s.expectToReach(atDoor + 1)
	})
}
