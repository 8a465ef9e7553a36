//go:build unix

package ros

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/cmd/callboard/internal/testing/sdktest"
	"callboard/internal/testing/systemtest"
)

const (
	sdkSpeed    = 0.5 // m/s
	sdkWatchdog = 500 * time.Millisecond
	sdkBeams    = 720

	// The README's rule, without its clips.
	sdkRule = "[[rule]]\nname = \"clear\"\nwhen = \"corridor(laser, 0.6) < 1\"\nlimit = { forward = 0 }\n"
)

// sdkRobot is a ROS 2 robot behind the real server of Foxglove's SDK. It faces a wall, which it
// can drive through, and its base has a watchdog.
type sdkRobot struct {
	server  *sdktest.Server
	encoder *roslivetest.Bridge

	mu sync.Mutex
	sdkRobotState
}

type sdkRobotState struct {
	x, wall     float64 // m
	speed       float64 // m/s
	commandedAt time.Time
	steppedAt   time.Time
	traffic     int // bytes/s of its messages
}

func newSDKRobot(t *testing.T, wall float64) *sdkRobot {
	r := &sdkRobot{encoder: roslivetest.New(t, roslivetest.Config{ROS2: true})}
	r.wall = wall
	r.server = sdktest.New(t, sdktest.Config{Published: r.receive, Topics: map[string]string{
		"/scan":    "sensor_msgs/msg/LaserScan",
		"/odom":    "nav_msgs/msg/Odometry",
		baseOutput: "geometry_msgs/msg/Twist",
	}})
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(baseStep); t.Context().Err() == nil; <-ticks {
			r.step()
		}
	})
	return r
}

func (r *sdkRobot) receive(_ string, data []byte) {
	const cdrHeader = 4
	r.mu.Lock()
	defer r.mu.Unlock()
	r.speed = math.Float64frombits(binary.LittleEndian.Uint64(data[cdrHeader:]))
	r.commandedAt = time.Now()
}

func (r *sdkRobot) step() {
	now := time.Now()
	r.mu.Lock()
	if now.Sub(r.commandedAt) > sdkWatchdog {
		r.speed = 0
	}
	r.x += r.speed * now.Sub(r.steppedAt).Seconds()
	r.steppedAt = now
	ranges := slices.Repeat([]float32{float32(max(r.wall-r.x, 0.01))}, sdkBeams)
	scan := r.encoder.Scan(now.UnixNano(), "base_link", ranges...)
	odometry := r.encoder.Odometry(now.UnixNano(), "odom", "base_link", roslivetest.Pose{X: r.x}, r.speed, 0)
	r.traffic = (len(scan) + len(odometry)) * int(time.Second/baseStep)
	r.mu.Unlock()
	r.server.Publish("/scan", scan)
	r.server.Publish("/odom", odometry)
}

func (r *sdkRobot) state() sdkRobotState {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sdkRobotState
}

// TestROSSDKThrottledLink drives toward a wall while the link carries 60 % of the traffic, so that
// scans grow older by 0.4 s each second. CALLBOARD_SDK_TRIES sets the number of tries.
func TestROSSDKThrottledLink(t *testing.T) {
	systemtest.Require(t)
	t.Parallel()
	tries, err := strconv.Atoi(cmp.Or(os.Getenv("CALLBOARD_SDK_TRIES"), "3"))
	if err != nil || tries < 1 {
		t.Fatal("CALLBOARD_SDK_TRIES is not a positive number")
	}
	for try := range tries {
		// The link breaks before or after the delay has become large, and then once more.
		firstBreak := 500*time.Millisecond + time.Duration(try%3)*2*time.Second + time.Duration(try/3%7)*150*time.Millisecond
		t.Run(fmt.Sprintf("%d break after %v", try+1, firstBreak), func(t *testing.T) {
			t.Parallel()
			driveOnThrottledLink(t, firstBreak)
		})
	}
}

func driveOnThrottledLink(t *testing.T, firstBreak time.Duration) {
	// Long enough to reach the wall, and for a delay that the rule's margin does not cover.
	const longConnection = 12 * time.Second
	robot := newSDKRobot(t, 5)
	link := sdktest.NewLink(t, robot.server)
	rig := commandtest.NewReloadRig(t)
	broker := rig.Serve("a", rig.Address(), fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"r0\"\n%s%s", link.URL, commandtest.WithOutput, sdkRule))
	commander := broker.Client("")

	// The controller insists, whatever the broker answers.
	var sentAt time.Time
	driveUntil := func(what string, done func(sdkRobotState) bool) {
		t.Helper()
		commandtest.Until(t, what, func() bool {
			if time.Since(sentAt) > 100*time.Millisecond {
				sentAt = time.Now()
				commander.Send(`{"op":"command","id":"c%d","robot":"r0","name":"velocity","args":[%v]}`, sentAt.UnixNano(), sdkSpeed)
			}
			now := robot.state()
			if now.x >= now.wall {
				t.Fatalf("the robot has hit the wall; the broker says %s", broker.Get("/api/robots"))
			}
			return done(now)
		})
	}
	driveFor := func(span time.Duration) {
		t.Helper()
		began := time.Now()
		driveUntil("the time has passed", func(sdkRobotState) bool { return time.Since(began) > span })
	}
	isMoving := func(s sdkRobotState) bool { return s.speed > 0 }

	driveUntil("the robot starts", isMoving)
	link.SetRate(robot.state().traffic * 60 / 100)
	driveFor(firstBreak)
	link.Disconnect()
	driveFor(longConnection)
	if status := broker.Get("/api/robots"); !strings.Contains(status, `"blind"`) || isMoving(robot.state()) {
		t.Errorf("the scans are seconds old, but the rule is not blind or the robot moves: %s", status)
	}
	link.Disconnect()
	driveFor(3 * time.Second)

	// The scan is an arc, whose edges reach the corridor at 1.04 m.
	link.SetRate(0)
	driveUntil("the robot has reached the rule's distance", func(s sdkRobotState) bool { return s.wall-s.x < 1.1 && !isMoving(s) })
	driveFor(time.Second)
	end := robot.state()
	t.Logf("the robot has stopped %.2f m before the wall", end.wall-end.x)
}
