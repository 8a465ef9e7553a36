//go:build unix

package ros

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func recipeString(s string) []byte {
	return append(binary.LittleEndian.AppendUint32(nil, uint32(len(s))), s...)
}

// recipeHeader returns a ROS 1 header without a frame.
func recipeHeader(stamp int64) []byte {
	header, _ := binary.Append(nil, binary.LittleEndian, []uint32{0, uint32(stamp / 1e9), uint32(stamp % 1e9), 0})
	return header
}

func TestROSRecipeDiagnosticsLimit(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const rule = `[[rule]]
name = "driver-error"
when = 'any(topic("/diagnostics").components, .level >= 2)'
for = 0.3
limit = { speed = 0 }
`
		d := driveTwistBase(t, commandtest.WithInput+rule)
		var motorLevel atomic.Int32
		sent := 0
		repeatROS(t, d.base.Bridge, "/diagnostics", "diagnostic_msgs/DiagnosticArray", func(stamp int64) []byte {
			sent++
			status := append([]byte{0}, recipeString("lidar")...)
			if sent%2 == 0 {
				status = append([]byte{byte(motorLevel.Load())}, recipeString("motor")...)
			}
			return slices.Concat(recipeHeader(stamp+baseClock), []byte{1, 0, 0, 0}, status, make([]byte, 12))
		})
		d.base.change(func(s *baseState) { s.input = -0.25 })
		d.base.awaitSpeed(-0.25)
		motorLevel.Store(2)
		d.base.awaitSpeed(0)
		d.base.keepsSpeed(0, 20)
		motorLevel.Store(0)
		d.base.awaitSpeed(-0.25)
	})
}

// The motor's node has had its error all along, but the broker hears the healthy node first.
func TestROSRecipeDiagnosticsAwaitAllNodes(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const rule = `[[rule]]
name = "driver-error"
when = 'any(topic("/diagnostics").components, .level >= 2)'
for = 2
limit = { speed = 0 }
`
		d := driveTwistBase(t, commandtest.WithInput+rule)
		d.base.change(func(s *baseState) { s.input = -0.25 })
		d.base.Advertise("/diagnostics", "diagnostic_msgs/DiagnosticArray")
		commandtest.Until(t, "diagnostics are read", func() bool { return d.base.Subscribed("/diagnostics") })
		for step := range 20 {
			status := append([]byte{0}, recipeString("lidar")...)
			if step == 2 {
				status = append([]byte{2}, recipeString("motor")...)
			}
			d.base.Publish("/diagnostics", slices.Concat(recipeHeader(time.Now().UnixNano()+baseClock), []byte{1, 0, 0, 0}, status, make([]byte, 12)))
			d.base.keepsSpeed(0, 3)
		}
	})
}

func TestROSRecipeLatchedDiagnostics(t *testing.T) {
	const anyError = `any(topic("/diagnostics").components, .level >= 2)`
	for name, when := range map[string]string{"own": anyError, "argument": `other("r0", ` + anyError + `)`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
				addROSRobot(t, ros, "", "base_link")
				ros.Advertise("/diagnostics", "diagnostic_msgs/DiagnosticArray")
				status := append([]byte{0}, recipeString("lidar")...)
				ros.Latch("/diagnostics", slices.Concat(recipeHeader(time.Now().UnixNano()), []byte{1, 0, 0, 0}, status, make([]byte, 12)))
				b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(when)+"timeout = 600\n"))
				b.GuardIs("clear")
			})
		})
	}
}

func TestROSRecipeLocalizerLimit(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const rule = `[[rule]]
name = "lost"
when = 'topic("amcl_pose").pose.covariance[0] > 0.25'
for = 0.2
limit = { speed = 0 }
`
		d := driveTwistBase(t, commandtest.WithInput+rule)
		d.base.Advertise("/amcl_pose", "geometry_msgs/PoseWithCovarianceStamped")
		localize := func(variance float64) {
			pose := make([]byte, 8*(7+36))
			binary.LittleEndian.PutUint64(pose[8*6:], math.Float64bits(1))
			binary.LittleEndian.PutUint64(pose[8*7:], math.Float64bits(variance))
			d.base.Publish("/amcl_pose", append(recipeHeader(time.Now().UnixNano()+baseClock), pose...))
		}
		commandtest.Until(t, "the pose is read", func() bool { return d.base.Subscribed("/amcl_pose") })
		ticks := time.Tick(50 * time.Millisecond)
		for range 30 { // as while the robot moves
			<-ticks
			localize(0.01)
		}
		d.base.change(func(s *baseState) { s.input = -0.25 })
		d.base.awaitSpeed(-0.25)
		d.base.keepsSpeed(-0.25, 40)
		localize(1)
		d.base.awaitSpeed(0)
	})
}

func TestROSRecipeTopicOfAnotherRobot(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		var speeds [2]atomic.Int32
		for i, namespace := range []string{"/r1", "/r2"} {
			addROSRobot(t, ros, namespace, "base_link")
			repeatROS(t, ros, namespace+"/cmd_vel", "geometry_msgs/Twist", func(int64) []byte {
				twist, _ := binary.Append(nil, binary.LittleEndian, [6]float64{float64(speeds[i].Load())})
				return twist
			})
		}
		const byFullName = `topic("/r2/cmd_vel").linear.x > topic("/r1/cmd_vel").linear.x`
		tokens := r.Token("admin") + r.Token("only-r1") + "robots = [\"r1\"]\n"
		b := r.Serve("a", r.Address(), tokens+bridgeTable(ros, limitWhen(byFullName)))
		c := b.Client("admin")
		c.Subscribe("named", "r1", byFullName)
		c.State(1, "named", false)

		// The same text stays blind for a token that covers one robot, although the topic is open.
		restricted := b.Client("only-r1")
		restricted.Subscribe("named", "r1", byFullName)
		restricted.Await(1, `no topic[^ ]*/r2/cmd_vel[^ ]* .if it belongs to another robot, use a token for all robots`)
		restricted.Subscribe("own", "r1", byFullName+` || topic("/r1/cmd_vel").linear.x == 2`)

		c.Subscribe("relative", "r1", `other("r2", topic("cmd_vel").linear.x) > topic("cmd_vel").linear.x`)
		c.Subscribe("absolute", "r1", `other("r2", topic("/r2/cmd_vel").linear.x) > topic("/r1/cmd_vel").linear.x`)
		c.State(1, "relative", false)
		c.State(1, "absolute", false)
		speeds[1].Store(1)
		c.State(1, "relative", true)
		c.State(1, "absolute", true)
		c.State(1, "named", true)
		b.GuardIs("active")
		speeds[0].Store(2)
		restricted.State(1, "own", true)
		if found := restricted.Find(`"state":true`); len(found) != 1 {
			t.Errorf("a token for r1 got %d true states, want only that of r1's own topic", len(found))
		}
		c.State(2, "relative", false)
		c.State(2, "absolute", false)
	})
}

func TestROSRecipesInView(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ bag, from, robot, condition string }{
		{"two-robots.mcap", "0", "r1", `topic("/r2/cmd_vel").linear.x > topic("/r1/cmd_vel").linear.x`},
		{"events.mcap", "10", "robot", `topic("estop").data && position.speed > 0.1 && time < 125`},
		{"two-publishers.mcap", "6", "robot", `any(topic("/diagnostics").components, .level >= 2) && len(topic("/diagnostics").components) == 2`},
	} {
		t.Run(c.bag, func(t *testing.T) {
			r := commandtest.NewReloadRig(t)
			bag, err := filepath.Abs("../../../../../testdata/bags/" + c.bag)
			r.Must(err)
			address := r.Address()
			viewer := &commandtest.Reloadable{ReloadRig: r, URL: fmt.Sprint("http://", address)}
			viewer.Process, viewer.LineLog = r.Start("view", bag, "--from", c.from, "--listen", address)
			viewer.Await(1, `http://`)
			client := viewer.Client("")
			client.Subscribe("recipe", c.robot, c.condition)
			client.State(1, "recipe", true)
		})
	}
}

func TestROSClipWithTopicOfAnotherRobot(t *testing.T) {
	for topic, want := range map[string]int{"/r1/alarm": http.StatusOK, "/r2/alarm": http.StatusForbidden} {
		t.Run(topic, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
				addROSRobot(t, ros, "/r1", "base_link")
				addROSRobot(t, ros, "/r2", "base_link")
				repeatROS(t, ros, topic, "std_msgs/Bool", func(int64) []byte { return []byte{1} })
				token := r.Token("admin") + "robots = [\"r1\"]\n" // get uses it
				rule := fmt.Sprintf("[[rule]]\nname = \"alarm\"\nrobots = [\"r1\"]\nwhen = 'topic(%q).data'\nrecord = { before = 1, after = 0.2 }\n", topic)
				b := r.Serve("a", r.Address(), token+bridgeTable(ros, rule))
				var name []string
				commandtest.Until(t, "a clip is listed", func() bool {
					name = regexp.MustCompile(`"name":"([^"]+)"`).FindStringSubmatch(b.Get("/api/clips"))
					return name != nil
				})
				status, _, _ := strings.Cut(b.Get("/api/clips/"+name[1]), " ")
				if status != fmt.Sprint(want) {
					t.Errorf("a token for r1 got status %s, want %d", status, want)
				}
			})
		})
	}
}

func ownSpeedClock(robot, topic string) string {
	return fmt.Sprintf("[robot.%s]\ntopic.%q.clock = \"own\"\n", robot, topic)
}

// A stamp that falls behind shows a delay, whatever the other robot's clock says.
func TestROSLateTopicOfAnotherRobot(t *testing.T) {
	for _, ahead := range []time.Duration{0, 8 * time.Second, -8 * time.Second} {
		t.Run(ahead.String(), func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
				addROSRobot(t, ros, "/r1", "base_link")
				addROSRobot(t, ros, "/r2", "base_link")
				var delay, sent atomic.Int64
				repeatROS(t, ros, "/r2/speed", "geometry_msgs/TwistStamped", func(stamp int64) []byte {
					sent.Add(1)
					return append(recipeHeader(stamp+int64(ahead)-delay.Load()), make([]byte, 48)...)
				})
				rule := limitWhen(`topic("/r2/speed").twist.linear.x > 1 || laser.min < 0.5`) + "robots = [\"r1\"]\n"
				if ahead != 0 {
					rule += ownSpeedClock("r1", "/r2/speed")
				}
				b := r.Serve("a", r.Address(), bridgeTable(ros, rule))
				b.GuardIs("clear")
				withRate := sent.Load() + 20
				commandtest.Until(t, "the topic has a rate", func() bool { return sent.Load() > withRate })
				b.GuardIs("clear")
				delay.Store(int64(5 * time.Second))
				b.GuardIsBlind(`topic[^ ]*/r2/speed[^ ]* is stale`)
				ros.Advertise("/r2/new", "std_msgs/Bool") // the robots are laid out again
				b.StaysBlind(&sent)
				delay.Store(0)
				b.GuardIs("clear")
			})
		})
	}
}

// Stamps that are over 60 s from the robot's clock would count as those of another clock.
func TestROSFrozenTopicStaysStale(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		var frozenAt, sent atomic.Int64
		repeatROS(t, ros, "/speed", "geometry_msgs/TwistStamped", func(stamp int64) []byte {
			sent.Add(1)
			return append(recipeHeader(cmp.Or(frozenAt.Load(), stamp)-int64(59*time.Second)), make([]byte, 48)...)
		})
		b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`topic("speed").twist.linear.x > 1`)+ownSpeedClock("r0", "speed")))
		b.GuardIs("clear")
		withRate := sent.Load() + 20
		commandtest.Until(t, "the topic has a rate", func() bool { return sent.Load() > withRate })
		frozenAt.Store(time.Now().UnixNano())
		b.GuardIsBlind(".*is stale")
		b.StaysBlind(&sent)
		ros.Advertise("/new", "std_msgs/Bool")
		b.StaysBlind(&sent)
		b.ReconnectROS(ros)
		b.StaysBlind(&sent)
	})
}

func TestROSTopicWhoseClockStepsBackIsStaleUntilForget(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		var step, sent atomic.Int64
		repeatROS(t, ros, "/speed", "geometry_msgs/TwistStamped", func(stamp int64) []byte {
			sent.Add(1)
			return append(recipeHeader(stamp-step.Load()), make([]byte, 48)...)
		})
		b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`topic("speed").twist.linear.x > 1`)+ownSpeedClock("r0", "speed")))
		b.GuardIs("clear")
		withRate := sent.Load() + 20
		commandtest.Until(t, "the topic has a rate", func() bool { return sent.Load() > withRate })
		step.Store(int64(time.Hour))
		b.GuardIsBlind(".*is stale.*forget")
		b.ForgetROS("r0")
		b.GuardIs("clear")
	})
}

// Until r2 has a sensor, its namespace is no robot's, and r1 has the topic as its own.
func TestROSTopicOfARobotThatStartsLater(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "/r1", "base_link")
		ros.Advertise("/r2/busy", "std_msgs/Bool")
		ros.Advertise("/r2/docked", "std_msgs/Bool")
		var sent atomic.Int64
		repeatROS(t, ros, "/r2/speed", "geometry_msgs/TwistStamped", func(stamp int64) []byte {
			sent.Add(1)
			return append(recipeHeader(stamp+int64(3*time.Second)), make([]byte, 48)...)
		})
		tokens := r.Token("admin") + r.Token("only-r1") + "robots = [\"r1\"]\n"
		b := r.Serve("a", r.Address(), tokens+bridgeTable(ros, limitWhen(`topic("/r2/busy").data || topic("/r2/speed").twist.linear.x > 1`)+"robots = [\"r1\"]\n"+ownSpeedClock("r1", "/r2/speed")))
		restricted := b.Client("only-r1")
		restricted.Subscribe("busy", "r1", `topic("/r2/busy").data`)
		commandtest.Until(t, "the topic is read", func() bool { return ros.Subscribed("/r2/busy") })
		ros.Publish("/r2/busy", []byte{1})
		restricted.State(1, "busy", true)
		b.GuardIs("active")
		withRate := sent.Load() + 20
		commandtest.Until(t, "the speed has a rate", func() bool { return sent.Load() > withRate })

		addROSRobot(t, ros, "/r2", "base_link")
		restricted.Await(1, `no topic[^ ]*/r2/busy[^ ]* .if it belongs to another robot`)
		b.GuardIs("active")
		c := b.Client("admin")
		c.Subscribe("docked", "r1", `topic("/r2/docked").data`)
		commandtest.Until(t, "the second topic is read", func() bool { return ros.Subscribed("/r2/docked") })
		ros.Publish("/r2/docked", []byte{1})
		c.State(1, "docked", true)
		afterTimeout := sent.Load() + 20
		commandtest.Until(t, "the speed could have expired", func() bool { return sent.Load() > afterTimeout })
		ros.Publish("/r2/busy", []byte{0})
		b.GuardIs("clear")
		if sessions := b.Find(`robot up.*r1`); len(sessions) != 1 {
			t.Errorf("r1 had %d sessions, want 1", len(sessions))
		}
	})
}

// Forgetting a scanner restarts the session. The motor's node has died after its error.
func TestROSForgetKeepsAnErrorOfThePresentConnection(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		repeatROS(t, ros, "/scan_rear", "sensor_msgs/LaserScan", func(stamp int64) []byte { return ros.Scan(stamp, "base_link", 3, 3, 3) })
		diagnostics := func(stamp int64, name string, level byte) []byte {
			return slices.Concat(recipeHeader(stamp), []byte{1, 0, 0, 0, level}, recipeString(name), make([]byte, 12))
		}
		repeatROS(t, ros, "/diagnostics", "diagnostic_msgs/DiagnosticArray", func(stamp int64) []byte { return diagnostics(stamp, "lidar", 0) })
		b := r.Serve("a", r.Address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`any(topic("/diagnostics").components, .level >= 2)`)))
		b.GuardIs("clear")
		ros.Publish("/diagnostics", diagnostics(time.Now().UnixNano(), "camera", 0))
		ros.Publish("/diagnostics", diagnostics(time.Now().UnixNano(), "motor", 2))
		b.GuardIs("active")
		time.Sleep(time.Second) // a new connection begins with the topic's latest message, which must not be the error

		ros.Unadvertise("/scan_rear")
		forget := []string{"send", "r0", "forget", "--broker", "ws" + strings.TrimPrefix(b.URL, "http") + "/ws"}
		b.Prints("forgot laser:1 of r0", forget...)
		b.Await(2, "robot up")
		c := b.Client("")
		c.Subscribe("expired", "r0", `all(topic("/diagnostics").components, .name != "camera")`)
		c.State(1, "expired", true)
		c.Subscribe("motor", "r0", `any(topic("/diagnostics").components, .name == "motor")`)
		c.State(1, "motor", true)
		b.GuardIs("active")

		// The restart has made the error one that forget can drop, but not together with a sensor.
		ros.Unadvertise("/scan")
		b.Prints(`(?s)forgot laser:0 of r0\n.*warning: r0 still has a fault of component "motor"`, forget...)
		b.Await(3, "robot up")
		b.Prints(`forgot component "motor" of r0\nwarning: rules now ignore the fault of component "motor"`, forget...)
		b.GuardIs("clear")
	})
}
