//go:build unix

package main

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/player/roslive/roslivetest"
)

func TestROSDrivingBaseClockStepsBack(t *testing.T) {
	t.Parallel()
	const step = -3 * time.Second
	base := newLossyBase(t, roslivetest.Config{ROS2: true}, "TwistStamped", "TwistStamped")
	base.Advertise("/cmd_vel", "geometry_msgs/Twist")
	d := driveROS(t, base, withInput)
	d.stop()
	base.change(func(s *baseState) { s.clockStep = step })
	base.keepsSpeed(0, 3)
	d.stop()
	base.change(func(s *baseState) { s.input = 0.25 })
	base.awaitSpeed(0.25)
	stamp := base.state().stamp
	if ahead := time.Duration(stamp-time.Now().UnixNano()-baseClock) - step; ahead > time.Second {
		t.Errorf("commands are stamped %v ahead of the base's clock", ahead)
	}
}

func TestROSDrivingReportsInputBehindAnUnconfirmedStop(t *testing.T) {
	d := driveTwistBase(t, withInput)
	d.drive(0.25)
	d.base.change(func(s *baseState) { s.odometry = "frozen" })
	d.command("stop", "not known to be at rest")
	d.base.change(func(s *baseState) { s.input = 0.5 })
	d.await(1, "input topic.*not known to be at rest.*does not advance")
	d.base.keepsSpeed(0, 5)
}

func TestROSDrivingStopJudgesTheConfiguredBase(t *testing.T) {
	t.Parallel()
	base := newLossyBase(t, roslivetest.Config{}, "Twist", "Twist")
	base.change(func(s *baseState) { s.odometry = "late" }) // /odom is a camera that has lost track, and shows rest
	repeatROS(t, base.Bridge, "/wheel/odom", "nav_msgs/Odometry", func(stamp int64) []byte {
		now := base.state()
		return base.Odometry(stamp+baseClock, "odom", "base_link", roslivetest.Pose{X: now.x}, now.speed, 0)
	})
	d := driveROS(t, base, withOutput+"[robot.r0]\nbase = \"position2d:1\"\n")
	d.drive(0.2)
	base.change(func(s *baseState) { s.deaf = true })
	d.command("stop", `not known to be at rest: its odometry shows 0\.20 m/s`)
	base.change(func(s *baseState) { s.deaf = false })
	d.stop()
}

func TestROSTakeoverWithAnEventTopicLosesNoScan(t *testing.T) {
	t.Parallel()
	for _, event := range []string{"latched", "early", "live", "never"} {
		t.Run(event, func(t *testing.T) {
			t.Parallel()
			takeOverWithEventTopic(t, event)
		})
	}
}

// takeOverWithEventTopic hangs the active side of a pair. The topic's only message is "latched", so that
// each side has another receive time, or is sent "early" before the standby starts, "live" or "never".
func takeOverWithEventTopic(t *testing.T, event string) {
	r := newReloadRig(t)
	ros := roslivetest.New(t, roslivetest.Config{})
	ros.Advertise("/estop", "std_msgs/Bool", "bool data")
	if event == "latched" {
		ros.Latch("/estop", []byte{0})
	}
	var scans atomic.Int64
	repeatROS(t, ros, "/scan", "sensor_msgs/LaserScan", func(int64) []byte {
		return ros.Scan(int64(1000*time.Second)+scans.Add(1)*int64(50*time.Millisecond), "base_link", 3, 3, 3)
	})
	listen := [2]string{r.address(), r.address()}
	inner := [2]string{r.address(), r.address()}
	var sides [2]*reloadable
	startSide := func(i int) {
		const tables = "[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.15\n[[ros]]\naddress = %q\nrobot = \"r0\"\n" + withOutput
		const rule = "[[rule]]\nname = \"estop\"\nwhen = 'topic(\"estop\").data'\nlatch = true\n"
		sides[i] = r.serve("b", listen[i], fmt.Sprintf(tables, 'A'+i, inner[i], inner[1-i], listen[1-i], ros.URL)+rule)
	}
	publishEvent := func(to *reloadable) {
		until(t, "the rule has the event", func() bool {
			if event == "early" || event == "live" {
				ros.Publish("/estop", []byte{0})
			}
			return event == "never" || strings.Contains(to.get("/api/robots"), `"state":"clear"`)
		})
	}
	startSide(0)
	startSide(1)
	active := 0
	until(t, "a side is active", func() bool {
		active = 1 - active
		return strings.HasPrefix(sides[active].get("/readyz"), "200")
	})
	sides[active].shows("/api/robots", `"state":"up"`, true)

	if event == "early" {
		r.must(sides[1-active].process.Process.Kill())
		_ = sides[1-active].process.Wait() // it reports the signal
		publishEvent(sides[active])
		startSide(1 - active)
	}
	sides[1-active].await(1, "robot up")
	if event != "early" {
		publishEvent(sides[active])
	}

	var mu sync.Mutex
	var times []float64
	client, err := callboard.Dial(t.Context(), callboard.Config{
		Brokers: []string{"ws://" + listen[active], "ws://" + listen[1-active]},
		Handle: func(e callboard.Event) {
			mu.Lock()
			defer mu.Unlock()
			if n, is := e.(*callboard.Notification); is {
				times = append(times, n.Time)
			}
		},
	})
	r.must(err)
	defer client.Close()
	_, err = client.Subscribe(t.Context(), callboard.Subscription{ID: "scans", Condition: "laser.min > 0"})
	r.must(err)
	received := func() []float64 {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(times)
	}
	until(t, "scans have arrived for 3 s", func() bool { return len(received()) > 60 })
	sides[1-active].shows("/api/standby", `"in_step":true.*"robots_unaligned":0`, true)
	r.must(sides[active].process.Process.Signal(syscall.SIGSTOP))
	before := len(received())
	until(t, "scans arrive from the standby", func() bool { return len(received()) > before+40 })
	all := received()
	for i := 1; i < len(all); i++ {
		if gap := all[i] - all[i-1]; gap < 0.04 || gap > 0.06 {
			t.Errorf("scan %d follows after %.2f s, want 0.05 s", i, gap)
		}
	}
}
