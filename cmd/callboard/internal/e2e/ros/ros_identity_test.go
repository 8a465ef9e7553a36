//go:build unix

package ros

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

// limitWhen returns a rule named guard that stops the robot.
func limitWhen(condition string) string {
	return fmt.Sprintf("[[rule]]\nname = \"guard\"\nwhen = %q\nlimit = { forward = 0 }\n", condition)
}

func bridgeTable(ros *roslivetest.Bridge, keys string) string {
	return fmt.Sprintf("[[ros]]\naddress = %q\n%s", ros.URL, keys)
}

func TestROSThrottledLinkBlindsTheRule(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		base := newLossyBase(t, roslivetest.Config{SDK: true}, "Twist", "Twist")
		d := driveROS(t, base, commandtest.WithOutput+limitWhen("laser.min < 0.5"))
		d.GuardIs("clear")
		base.Throttle(0.6)
		d.drive(0.5)
		commandtest.Until(t, "the base has stopped", func() bool { return base.state().speed == 0 })
		if x := base.state().x; x > baseWall-0.5 {
			t.Fatalf("the base stopped at %.2f m, and the wall is at %g m", x, baseWall)
		}
		d.GuardIsBlind("laser:0 is stale")
		d.command("velocity 0.5", ".")
		base.keepsSpeed(0, 100)
		base.Throttle(1)
		d.GuardIs("clear")
		d.drive(0.25)
	})
}

func TestROSSlowLink(t *testing.T) {
	t.Parallel()
	t.Run("usable", func(t *testing.T) {
		t.Parallel()
		rig.Simulate(t, func(t *testing.T) {
			base := newLossyBase(t, roslivetest.Config{PongDelay: 570 * time.Millisecond}, "Twist", "Twist")
			d := driveROS(t, base, commandtest.WithOutput+limitWhen("laser.min < 0.5"))
			d.GuardIs("clear")
			d.drive(0.25)
			base.keepsSpeed(0.25, 75)
		})
	})
	t.Run("too slow", func(t *testing.T) {
		t.Parallel()
		rig.Simulate(t, func(t *testing.T) {
			base := newLossyBase(t, roslivetest.Config{PongDelay: 1200 * time.Millisecond}, "Twist", "Twist")
			d := driveROS(t, base, limitWhen("laser.min < 0.5"))
			d.GuardIsBlind("laser:0 is stale .*slow to answer.*raise the rule's timeout")
			d.Reload(d.tables + "timeout = 2\n")
			d.GuardIs("clear")
		})
	})
}

// A simulation may run at any rate, whether or not its bridge relays /clock.
func TestROSSlowSimulationIsNotLate(t *testing.T) {
	t.Parallel()
	for _, relays := range []bool{false, true} {
		t.Run(fmt.Sprint("relays=", relays), func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				ros := roslivetest.New(rig.Of(t), roslivetest.Config{SDK: true})
				began := time.Now().UnixNano()
				var scans atomic.Int32
				repeatROS(t, ros, "/scan", "sensor_msgs/LaserScan", func(now int64) []byte {
					stamp := 1e9 + (now-began)/2
					if relays {
						ros.SetTime(stamp)
					}
					scans.Add(1)
					return ros.Scan(stamp, "base_link", 3, 3, 3)
				})
				b := r.Serve("a", r.Address(), bridgeTable(ros, limitWhen("laser.min < 0.5")))
				b.GuardIs("clear")
				enough := scans.Load() + 60
				commandtest.Until(t, "the simulation has lost 1.5 s", func() bool { return scans.Load() > enough })
				b.GuardIs("clear")
				ros.Throttle(0.3)
				b.GuardIsBlind("laser:0 is stale")
			})
		})
	}
}

func TestROSCrashedScannerIsMissedUntilForget(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		base := newLossyBase(t, roslivetest.Config{}, "Twist", "Twist")
		repeatROS(t, base.Bridge, "/scan_rear", "sensor_msgs/LaserScan", func(stamp int64) []byte {
			return base.Scan(stamp+baseClock, "base_link", slices.Repeat([]float32{9}, 9)...)
		})
		d := driveROS(t, base, commandtest.WithOutput+limitWhen("laser.min < 0.5"))
		d.GuardIs("clear")
		base.Unadvertise("/scan")
		staysBlind := func() {
			t.Helper()
			d.GuardIsBlind("no laser:0 .*send ROBOT forget")
			d.Shows("/api/robots", `"topic":"/scan_rear"[^}]*"laser:1"`, true)
			d.command("velocity 0.5", ".")
			base.keepsSpeed(0, 25)
		}
		d.ReconnectROS(base.Bridge)
		staysBlind()
		d.Reloadable = d.RestartWith(d.tables)
		d.commander = d.Client("")
		staysBlind()

		d.ForgetROS("r0")
		d.GuardIs("clear")
		d.Shows("/api/robots", `"topic":"/scan_rear"[^}]*"laser:1"`, true)
		restarted := d.RestartWith(d.tables)
		restarted.GuardIs("clear")
		restarted.Shows("/api/robots", `"topic":"/scan_rear"[^}]*"laser:1"`, true)
	})
}

func TestROSForgetDropsOnlyTheLostScanner(t *testing.T) {
	t.Parallel()
	for _, loss := range []string{"withdrawn", "reconnected", "unpublished"} {
		t.Run(loss, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
				addROSRobot(t, ros, "", "base_link")
				ros.Unadvertise("/scan")
				repeatROS(t, ros, "/scan_rear", "sensor_msgs/LaserScan", func(stamp int64) []byte { return ros.Scan(stamp, "base_link", 3, 3, 3) })
				const front = "/scan_front"
				const frontRule = "[[rule]]\nname = \"front\"\ndevices = [\"laser:0\"]\nwhen = \"laser.min < 0.5\"\nlimit = { forward = 0 }\n"
				ros.Advertise(front, "sensor_msgs/LaserScan")
				ros.SetNodes(front, []string{"/driver"}, nil)
				b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+frontRule+limitWhen("laser.min < 0.5")))
				scanUntilClear := func() {
					t.Helper()
					commandtest.Until(t, "the rule reads both scanners", func() bool {
						ros.Publish(front, ros.Scan(time.Now().UnixNano(), "base_link", 3, 3, 3))
						listed := b.Get("/api/robots")
						return strings.Contains(listed, `"device":"laser:0"`) && strings.Contains(listed, `"state":"clear"`)
					})
				}
				scanUntilClear()
				ros.SetNodes(front, nil, []string{"/foxglove_bridge"})
				if loss != "unpublished" {
					ros.Unadvertise(front)
				}
				if loss == "reconnected" {
					b.ReconnectROS(ros)
				}
				b.GuardIsBlind(".*laser:0")

				forget := []string{"send", "r0", "forget", "--broker", "ws" + strings.TrimPrefix(b.URL, "http") + "/ws"}
				b.Prints(`forgot laser:0 of r0\nwarning: laser:0 was /scan_front; rules on laser now read only laser:1 \(/scan_rear\)\n`, forget...)
				b.GuardIs("clear")
				b.Shows("/api/robots", `"device":"laser:0"`, false)
				b.Shows("/api/robots", `"topic":"/scan_rear"[^}]*"laser:1"`, true)
				b.Shows("/api/robots", `"name":"front".*"state":"blind","cause":"no device laser:0 .*"name":"guard"`, true)
				b.Prints("nothing to forget", forget...)

				if loss != "unpublished" {
					ros.Advertise(front, "sensor_msgs/LaserScan")
				}
				scanUntilClear()
				b.Shows("/api/robots", `"topic":"/scan_front"[^}]*"laser:0"`, true)
			})
		})
	}
}

func TestROSForgetWarnsOfRenumberingWhenNoSensorRemains(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "/r0", "base_link")
		b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen("laser.min < 0.5")))
		b.GuardIs("clear")
		ros.Unadvertise("/r0/scan")
		ros.Unadvertise("/r0/odom")
		b.GuardIs("blind")
		b.Prints(`warning: r0 had .*laser:0 \(/r0/scan\); its sensors may have other indexes`, "send", "r0", "forget", "--broker", "ws"+strings.TrimPrefix(b.URL, "http")+"/ws")
		b.Shows("/api/robots", `"device":"laser:0"`, false)
		b.Shows("/api/robots", `"name":"guard".*"state":"clear"`, false)
	})
}

// rosPair is a pair of brokers with a limit on a ROS robot that has two scanners.
type rosPair struct {
	rig           *commandtest.ReloadRig
	ros           *roslivetest.Bridge
	bridges       [2]*roslivetest.Bridge // by side; usually both are ros
	listen, inner [2]string
	sides         [2]*commandtest.Reloadable
	active        int
}

func newROSPair(t *testing.T) *rosPair {
	ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
	addROSRobot(t, ros, "", "base_link")
	repeatROS(t, ros, "/scan_rear", "sensor_msgs/LaserScan", func(stamp int64) []byte { return ros.Scan(stamp, "base_link", 3, 3, 3) })
	return startROSPair(t, [2]*roslivetest.Bridge{ros, ros})
}

func startROSPair(t *testing.T, bridges [2]*roslivetest.Bridge) *rosPair {
	r := commandtest.NewReloadRig(t)
	p := &rosPair{rig: r, ros: bridges[0], bridges: bridges, listen: [2]string{r.Address(), r.Address()}, inner: [2]string{r.Address(), r.Address()}}
	p.start(0)
	p.start(1)
	commandtest.Until(t, "a side is active", func() bool {
		p.active = 1 - p.active
		return strings.HasPrefix(p.sides[p.active].Get("/readyz"), "200")
	})
	p.sides[p.active].GuardIs("clear")
	return p
}

func (p *rosPair) start(i int) {
	pair := fmt.Sprintf("[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.15\n", 'A'+i, p.inner[i], p.inner[1-i], p.listen[1-i])
	p.sides[i] = p.rig.Serve("b", p.listen[i], pair+bridgeTable(p.bridges[i], "robot = \"r0\"\n"+commandtest.WithOutput+limitWhen("laser.min < 0.5")))
}

func (p *rosPair) kill(i int) {
	p.rig.Must(p.sides[i].Process.Signal(os.Kill))
	_ = p.sides[i].Process.Wait() // it reports the signal
}

func (p *rosPair) awaitStandby() *commandtest.Reloadable {
	standby := p.sides[1-p.active]
	standby.Await(1, "robot up")
	standby.Shows("/api/standby", `"in_step":true.*"robots_unaligned":0`, true)
	return standby
}

// The standby has never seen the scanner, and learns of it only when it takes over.
func TestROSCrashedScannerIsMissedAfterATakeover(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		p := newROSPair(t)
		p.kill(1 - p.active)
		p.ros.Unadvertise("/scan_rear")
		p.sides[p.active].ReconnectROS(p.ros)
		p.sides[p.active].GuardIsBlind("no laser:1")

		p.start(1 - p.active)
		standby := p.awaitStandby()
		p.kill(p.active)
		standby.GuardIsBlind("no laser:1")
	})
}

func TestROSForgottenScannerStaysForgottenAfterATakeover(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		p := newROSPair(t)
		standby := p.awaitStandby()
		active := p.sides[p.active]
		p.ros.Unadvertise("/scan_rear")
		active.GuardIsBlind(".*laser:1")
		active.ForgetROS("r0")
		active.GuardIs("clear")
		standby.Await(2, "robot up") // without the scanner
		standby.Shows("/api/standby", `"in_step":true`, true)

		p.kill(p.active)
		standby.Shows("/readyz", "^200", true)
		standby.GuardIs("clear")
		standby.Shows("/api/robots", `"device":"laser:1"`, false)
	})
}

func TestROSTopicWithTwoTypesIsNotReadInPart(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		ros.Advertise("/estop", "std_msgs/Bool", "bool data")
		b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`topic("estop").data`)))
		publishUntil := func(data byte, state string) {
			t.Helper()
			commandtest.Until(t, "the rule shows "+state, func() bool {
				ros.Publish("/estop", []byte{data})
				return strings.Contains(b.Get("/api/robots"), state)
			})
		}
		publishUntil(0, `"state":"clear"`)
		ros.Advertise("/estop", "lab/Stop", "bool data")
		publishUntil(0, "messages of both std_msgs/Bool and lab/Stop")
		b.GuardIsBlind(".*messages of both")
		ros.Unadvertise("/estop") // the older type
		publishUntil(1, `"state":"active"`)

		ros.Unadvertise("/estop") // its node restarts
		ros.Advertise("/alarm", "std_msgs/Bool", "bool data")
		b.Shows("/api/robots", `"topic":"/alarm"`, true)
		b.GuardIsBlind(`.*no node publishes it.*"limiting":true`)
	})
}

func TestROSTopicGainsATypeWithoutDefinition(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		ros.Advertise("/estop", "std_msgs/Bool", "bool data")
		b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`topic("estop").data`)))
		publishUntil := func(state string) {
			t.Helper()
			commandtest.Until(t, "the rule shows "+state, func() bool {
				ros.Publish("/estop", []byte{0})
				return strings.Contains(b.Get("/api/robots"), state)
			})
		}
		publishUntil(`"state":"clear"`)
		ros.Advertise("/estop", "lab/Stop", "module lab { module msg { struct Stop { boolean data; }; }; };")
		publishUntil("messages of both std_msgs/Bool and lab/Stop")
		b.GuardIsBlind(".*messages of both")
	})
}

func TestROSFrozenScannerStaysStaleAfterAReconnect(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		var frozenAt atomic.Int64
		repeatROS(t, ros, "/scan_rear", "sensor_msgs/LaserScan", func(stamp int64) []byte {
			if at := frozenAt.Load(); at != 0 {
				stamp = at
			}
			return ros.Scan(stamp, "base_link", 3, 3, 3)
		})
		b := r.Serve("a", r.Address(), bridgeTable(ros, limitWhen("laser.min < 0.5")))
		b.GuardIs("clear")
		frozenAt.Store(time.Now().UnixNano())
		b.GuardIsBlind("laser:1 is stale")
		b.ReconnectROS(ros)
		b.GuardIsBlind("laser:1 is stale")
		frozenAt.Store(0)
		b.GuardIs("clear")
	})
}

func TestROSMountAndPoseFrameOutlastAReconnect(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "laser")
		repeatROS(t, ros, "/tf", "tf2_msgs/TFMessage", func(stamp int64) []byte {
			return ros.Transform(stamp, "map", "odom", roslivetest.Pose{X: 5})
		})
		mount := func(parent string, yaw float64) {
			ros.Advertise("/tf_static", "tf2_msgs/TFMessage")
			ros.Latch("/tf_static", ros.Transform(0, parent, "laser", roslivetest.Pose{Yaw: yaw}))
		}
		mount("base_link", math.Pi)
		b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen("pose.x < 6")))
		b.GuardIs("clear")

		ros.Unadvertise("/tf")
		ros.Unadvertise("/tf_static")
		b.ReconnectROS(ros)
		b.Shows("/api/robots", `lacked map -\S+ odom since a reconnect.*send ROBOT forget`, true)
		b.GuardIsBlind("its pose is not known")
		c := b.Client("")
		c.Subscribe("back", "r0", "sector(laser, 150, 210) == 3")
		c.State(1, "back", true)
		b.ForgetROS("r0")
		b.GuardIs("active")

		mount("base_link", 0)
		c.Subscribe("front", "r0", "laser.front == 3")
		c.State(1, "front", true)
	})
}

func TestROSRobotNeverSwitchesItsNamespace(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "/robot1", "base_link")
		addROSRobot(t, ros, "/robot2", "base_link")
		tables := bridgeTable(ros, "robot = \"robot1\"\n"+limitWhen("laser.min < 0.5"))
		b := r.Serve("a", r.Address(), tables)
		b.GuardIs("clear")
		ros.Unadvertise("/robot1/scan")
		ros.Unadvertise("/robot1/odom")
		ros.Disconnect()
		const away = `"state":"away".*no sensors of robot1 in the namespace /robot1.*send robot1 forget`
		b.Shows("/api/robots", away, true)
		b = b.RestartWith(tables)
		b.Shows("/api/robots", away, true)
		b.ForgetROS("robot1")
		b.Shows("/api/robots", `"state":"away".*only another robot, in /robot2`, true)

		b = b.RestartWith(bridgeTable(ros, "namespace = \"robot1\"\n"))
		b.Shows("/api/robots", `"robot":"robot1".*"state":"away".*no robot in the namespace /robot1; it has /robot2`, true)
		b.Reload(bridgeTable(ros, "robot = \"renamed\"\n"))
		b.Shows("/api/robots", `"robot":"renamed".*"state":"up".*stands for the robot in /robot2`, true)
	})
}

func TestROSFoundRobotOutlastsARestartWhileItsBridgeIsConfigured(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "/a", "base_link")
		addROSRobot(t, ros, "/b", "base_link")
		tables := bridgeTable(ros, limitWhen("laser.min < 0.5"))
		b := r.Serve("a", r.Address(), tables)
		b.Await(2, "robot up")
		ros.Unadvertise("/a/scan")
		ros.Unadvertise("/a/odom")
		b.ReconnectROS(ros)
		b = b.RestartWith(tables)
		b.Shows("/api/robots", `"robot":"a".*"state":"away".*send a forget`, true)

		b = b.RestartWith(bridgeTable(ros, "world = \"other\"\n"+limitWhen("laser.min < 0.5")))
		b.GuardIs("clear")
		if got := b.Get("/api/robots"); strings.Contains(got, `"robot":"a"`) {
			t.Errorf("another world has the robot a: %s", got)
		}
	})
}

func TestROSPartThatStartsFirstIsNoRobot(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		ros.Advertise("/d435/imu", "sensor_msgs/Imu")
		ros.SetNodes("/d435/imu", []string{"/d435"}, nil)
		b := r.Serve("a", r.Address(), bridgeTable(ros, ""))
		b.Shows("/api/robots", `"robot":"d435"`, true)
		addROSRobot(t, ros, "", "base_link")
		b.Shows("/api/robots", `"robot":"robot".*"state":"up".*imu:0`, true)
		b.Shows("/api/robots", `"robot":"d435"`, false)
	})
}

func TestROSEventOutlastsANewSensor(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		ros.Advertise("/estop", "std_msgs/Bool", "bool data")
		b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`topic("estop").data`)))
		commandtest.Until(t, "the topic is subscribed", func() bool { return ros.Subscribed("/estop") })
		ros.Publish("/estop", []byte{0})
		b.GuardIs("clear")
		repeatROS(t, ros, "/a_scan", "sensor_msgs/LaserScan", func(stamp int64) []byte { return ros.Scan(stamp, "base_link", 3, 3, 3) })
		b.Await(2, "robot up")
		b.GuardIs("clear")
	})
}

func TestROSBlindCausesNameTheRemedy(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "laser")
		ros.Advertise("/heat", "lab/Heat", "module lab { struct Heat { uint8 level; }; };")
		b := r.Serve("a", r.Address(), bridgeTable(ros, limitWhen("laser.front < 1")))
		const unmounted = "the mount of laser:0 is unknown .*set its mount"
		b.GuardIsBlind(unmounted)
		c := b.Client("")
		c.Subscribe("near", "robot", "laser.front < 1")
		c.Await(1, unmounted)
		b.Reload(bridgeTable(ros, limitWhen(`topic("heat").level > 5`)))
		b.GuardIsBlind(".*only in IDL.*--msg-path")
	})
}

func TestROSInitWaitsForDiscovery(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		t.Chdir(r.Dir)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{SDK: true})
		addROSRobot(t, ros, "/a", "base_link")
		process, log := r.Start("init", "--ros", ros.URL)
		commandtest.Until(t, "init has connected", func() bool { return ros.Subscribed("/a/scan") })
		discoveries := time.Tick(400 * time.Millisecond)
		for _, prefix := range []string{"/b", "/c"} {
			<-discoveries
			addROSRobot(t, ros, prefix, "base_link")
		}
		log.Await(1, "callboard.toml")
		r.Must(process.Wait())
		text, err := os.ReadFile(filepath.Join(r.Dir, "callboard.toml"))
		r.Must(err)
		if n := strings.Count(string(text), "/scan is laser:0"); n != 3 {
			t.Errorf("init found %d of 3 robots:\n%s", n, text)
		}
	})
}

// Each side has its own link to the robot, and only the standby's has lost laser:1.
func TestROSStandbyForgetsOnlyWhatTheActiveHas(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		bridges := [2]*roslivetest.Bridge{roslivetest.New(rig.Of(t), roslivetest.Config{}), roslivetest.New(rig.Of(t), roslivetest.Config{})}
		for _, topic := range []string{"/scan0", "/scan1", "/scan2"} {
			bridges[1].Advertise(topic, "sensor_msgs/LaserScan")
			repeatROS(t, bridges[0], topic, "sensor_msgs/LaserScan", func(stamp int64) []byte {
				scan := bridges[0].Scan(stamp, "base_link", 3, 3, 3)
				bridges[1].Publish(topic, scan)
				return scan
			})
		}
		p := startROSPair(t, bridges)
		standby := p.awaitStandby()
		active := p.sides[p.active]
		bridges[1-p.active].Unadvertise("/scan1")
		bridges[0].Unadvertise("/scan2")
		bridges[1].Unadvertise("/scan2")
		active.GuardIsBlind(".*laser:2")
		active.ForgetROS("r0")
		active.GuardIs("clear")
		standby.Await(2, "robot up") // without laser:2

		p.kill(p.active)
		standby.Shows("/readyz", "^200", true)
		standby.GuardIsBlind(".*laser:1")
	})
}
