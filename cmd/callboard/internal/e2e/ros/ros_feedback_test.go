//go:build unix

package ros

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestROSDrivingBaseClockStepsBack(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		const step = -3 * time.Second
		base := newLossyBase(t, roslivetest.Config{ROS2: true}, "TwistStamped", "TwistStamped")
		base.Advertise("/cmd_vel", "geometry_msgs/Twist")
		d := driveROS(t, base, commandtest.WithInput)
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
	})
}

func TestROSDrivingReportsInputBehindAnUnconfirmedStop(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithInput)
		d.drive(0.25)
		d.base.change(func(s *baseState) { s.odometry = "frozen" })
		d.command("stop", "not known to be at rest")
		d.base.change(func(s *baseState) { s.input = 0.5 })
		d.Await(1, "input topic.*not known to be at rest.*does not advance")
		d.base.keepsSpeed(0, 5)
	})
}

func TestROSDrivingStopJudgesTheConfiguredBase(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		base := newLossyBase(t, roslivetest.Config{}, "Twist", "Twist")
		base.change(func(s *baseState) { s.odometry = "late" }) // /odom is a camera that has lost track, and shows rest
		repeatROS(t, base.Bridge, "/wheel/odom", "nav_msgs/Odometry", func(stamp int64) []byte {
			now := base.state()
			return base.Odometry(stamp+baseClock, "odom", "base_link", roslivetest.Pose{X: now.x}, now.speed, 0)
		})
		d := driveROS(t, base, commandtest.WithOutput+"[robot.r0]\nbase = \"position2d:1\"\n")
		d.drive(0.2)
		base.change(func(s *baseState) { s.deaf = true })
		d.command("stop", `not known to be at rest: its odometry shows 0\.20 m/s`)
		base.change(func(s *baseState) { s.deaf = false })
		d.stop()
	})
}

// eventTakeover says how the sides of a pair get the messages of an event topic.
type eventTakeover struct {
	latched      bool // a side gets the last message when it subscribes
	lateStandby  bool // the standby starts after a message
	newTopic     bool // a topic appears before that, so that the sides number the topics differently
	repeated     bool // the same message is published all the time
	pressesFirst bool // the button is pressed just before the hang
	pressesLater bool // and during it

	heartbeat float64 // s; default 0.15
}

func TestROSTakeoverWithAnEventTopicLosesNoScan(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]eventTakeover{
		"no event":                   {},
		"pressed before":             {pressesFirst: true},
		"repeated":                   {repeated: true, pressesLater: true},
		"latched, then pressed":      {latched: true, pressesLater: true},
		"latched for a late standby": {latched: true, lateStandby: true},
		"missed by a late standby":   {lateStandby: true, pressesLater: true},
		"numbered differently":       {lateStandby: true, newTopic: true, pressesFirst: true, pressesLater: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				takeOverWithEventTopic(t, c)
			})
		})
	}
	t.Run("with SIGSTOP", func(t *testing.T) {
		// A standby that has stalled does not take over, and a busy machine can stall it for a short heartbeat.
		takeOverWithEventTopic(t, eventTakeover{lateStandby: true, newTopic: true, pressesFirst: true, pressesLater: true, heartbeat: 0.4})
	})
}

// takeOverWithEventTopic hangs the active side of a pair. A client must get each scan and each press once.
func takeOverWithEventTopic(t *testing.T, c eventTakeover) {
	r := commandtest.NewReloadRig(t)
	ros := roslivetest.New(rig.Of(t), roslivetest.Config{ReceiveSkew: 200 * time.Microsecond})
	ros.Advertise("/estop", "std_msgs/Bool", "bool data")
	released := []byte{0}
	if c.latched {
		ros.Latch("/estop", released)
	}
	var scans atomic.Int64
	repeatROS(t, ros, "/scan", "sensor_msgs/LaserScan", func(int64) []byte {
		if c.repeated {
			ros.Publish("/estop", released)
		}
		return ros.Scan(int64(1000*time.Second)+scans.Add(1)*int64(50*time.Millisecond), "base_link", 3, 3, 3)
	})
	listen := [2]string{r.Address(), r.Address()}
	inner := [2]string{r.Address(), r.Address()}
	var sides [2]*commandtest.Reloadable
	startSide := func(i int) {
		const tables = "[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = %g\n[[ros]]\naddress = %q\nrobot = \"r0\"\n" + commandtest.WithOutput
		const rule = "[[rule]]\nname = \"estop\"\nwhen = 'topic(\"estop\").data'\nlatch = true\n"
		sides[i] = r.Serve("b", listen[i], fmt.Sprintf(tables, 'A'+i, inner[i], inner[1-i], listen[1-i], cmp.Or(c.heartbeat, 0.15), ros.URL)+rule)
	}
	startSide(0)
	startSide(1)
	active := 0
	awaitPair := func() {
		commandtest.Until(t, "a side is active, and the other in step", func() bool {
			active = 1 - active
			isInStep := strings.Contains(sides[1-active].Get("/api/standby"), `"in_step":true`)
			return isInStep && strings.HasPrefix(sides[active].Get("/readyz"), "200")
		})
	}
	awaitPair()
	sides[active].Shows("/api/robots", `"state":"up"`, true)

	if c.lateStandby {
		r.Must(sides[1-active].Process.Signal(os.Kill))
		_ = sides[1-active].Process.Wait() // it reports the signal
		commandtest.Until(t, "the rule has the event", func() bool {
			ros.Publish("/estop", released)
			return strings.Contains(sides[active].Get("/api/robots"), `"state":"clear"`)
		})
		ros.Publish("/estop", released) // the rule may have had the latched one
		if c.newTopic {
			ros.Advertise("/alarm", "std_msgs/Bool", "bool data")
		}
		startSide(1 - active)
	}
	sides[1-active].Await(1, "robot up")
	awaitPair()

	var mu sync.Mutex
	times := map[string][]float64{} // by subscription
	client, err := rig.Of(t).Connect(t.Context(), callboard.Config{
		Brokers: []string{"ws://" + listen[active], "ws://" + listen[1-active]},
		Handle: func(e callboard.Event) {
			mu.Lock()
			defer mu.Unlock()
			if n, is := e.(*callboard.Notification); is {
				for _, s := range n.Subscriptions {
					times[s.ID] = append(times[s.ID], n.Time)
				}
			}
		},
	})
	r.Must(err)
	defer client.Close()
	_, err = client.Subscribe(t.Context(), callboard.Subscription{ID: "scans", Condition: "laser.min > 0"})
	r.Must(err)
	_, err = client.Subscribe(t.Context(), callboard.Subscription{ID: "presses", Condition: `topic("estop").data`})
	r.Must(err)
	received := func(id string) []float64 {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(times[id])
	}
	awaitScans := func(n int) {
		before := len(received("scans"))
		commandtest.Until(t, "scans arrive", func() bool { return len(received("scans")) >= before+n })
	}
	presses := 0
	press := func() {
		presses++
		ros.Publish("/estop", []byte{1})
	}
	awaitScans(40)
	sides[1-active].Shows("/api/standby", `"in_step":true`, true)
	commandtest.Until(t, "the standby is aligned, or has had 6 s for it", func() bool {
		return strings.Contains(sides[1-active].Get("/api/standby"), `"robots_unaligned":0`) || len(received("scans")) > 120
	})
	if c.pressesFirst {
		press()
		commandtest.Until(t, "the press arrives", func() bool { return len(received("presses")) > 0 })
	}
	sides[active].Pause()
	if c.pressesLater {
		press()
	}
	awaitScans(40)
	all := received("scans")
	for i := 1; i < len(all); i++ {
		if gap := all[i] - all[i-1]; gap < 0.04 || gap > 0.06 {
			t.Errorf("scan %d follows after %.2f s, want 0.05 s", i, gap)
		}
	}
	if got := received("presses"); len(got) != presses {
		t.Errorf("got presses at %v, want %d", got, presses)
	}
}
