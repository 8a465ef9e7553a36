//go:build unix

package main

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

	"callboard/bridge/rigtest"
	"callboard/player/roslive/roslivetest"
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
	rigtest.Simulate(t, func(t *testing.T) {
		const rule = `[[rule]]
name = "driver-error"
when = 'any(topic("/diagnostics").components, .level >= 2)'
for = 0.3
limit = { speed = 0 }
`
		d := driveTwistBase(t, withInput+rule)
		var motorLevel atomic.Int32
		sent := 0
		repeatROS(t, d.base.Bridge, "/diagnostics", "diagnostic_msgs/DiagnosticArray", func(stamp int64) []byte {
			sent++
			status := append([]byte{0}, recipeString("lidar")...)
			if sent%2 == 0 {
				status = append([]byte{byte(motorLevel.Load())}, recipeString("motor")...)
			}
			return slices.Concat(recipeHeader(stamp), []byte{1, 0, 0, 0}, status, make([]byte, 12))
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
	rigtest.Simulate(t, func(t *testing.T) {
		const rule = `[[rule]]
name = "driver-error"
when = 'any(topic("/diagnostics").components, .level >= 2)'
for = 2
limit = { speed = 0 }
`
		d := driveTwistBase(t, withInput+rule)
		d.base.change(func(s *baseState) { s.input = -0.25 })
		d.base.Advertise("/diagnostics", "diagnostic_msgs/DiagnosticArray")
		until(t, "diagnostics are read", func() bool { return d.base.Subscribed("/diagnostics") })
		for step := range 20 {
			status := append([]byte{0}, recipeString("lidar")...)
			if step == 2 {
				status = append([]byte{2}, recipeString("motor")...)
			}
			d.base.Publish("/diagnostics", slices.Concat(recipeHeader(time.Now().UnixNano()), []byte{1, 0, 0, 0}, status, make([]byte, 12)))
			d.base.keepsSpeed(0, 3)
		}
	})
}

func TestROSRecipeLatchedDiagnostics(t *testing.T) {
	const anyError = `any(topic("/diagnostics").components, .level >= 2)`
	for name, when := range map[string]string{"own": anyError, "argument": `other("r0", ` + anyError + `)`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rigtest.Simulate(t, func(t *testing.T) {
				r := newReloadRig(t)
				ros := roslivetest.New(rigtest.Of(t), roslivetest.Config{})
				addROSRobot(t, ros, "", "base_link")
				ros.Advertise("/diagnostics", "diagnostic_msgs/DiagnosticArray")
				status := append([]byte{0}, recipeString("lidar")...)
				ros.Latch("/diagnostics", slices.Concat(recipeHeader(time.Now().UnixNano()), []byte{1, 0, 0, 0}, status, make([]byte, 12)))
				b := r.serve("a", r.address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(when)+"timeout = 600\n"))
				b.guardIs("clear")
			})
		})
	}
}

func TestROSRecipeLocalizerLimit(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		const rule = `[[rule]]
name = "lost"
when = 'topic("amcl_pose").pose.covariance[0] > 0.25'
for = 0.2
limit = { speed = 0 }
`
		d := driveTwistBase(t, withInput+rule)
		d.base.Advertise("/amcl_pose", "geometry_msgs/PoseWithCovarianceStamped")
		localize := func(variance float64) {
			pose := make([]byte, 8*(7+36))
			binary.LittleEndian.PutUint64(pose[8*6:], math.Float64bits(1))
			binary.LittleEndian.PutUint64(pose[8*7:], math.Float64bits(variance))
			d.base.Publish("/amcl_pose", append(recipeHeader(time.Now().UnixNano()), pose...))
		}
		until(t, "the pose is read", func() bool { return d.base.Subscribed("/amcl_pose") })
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
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		ros := roslivetest.New(rigtest.Of(t), roslivetest.Config{})
		var speeds [2]atomic.Int32
		for i, namespace := range []string{"/r1", "/r2"} {
			addROSRobot(t, ros, namespace, "base_link")
			repeatROS(t, ros, namespace+"/cmd_vel", "geometry_msgs/Twist", func(int64) []byte {
				twist, _ := binary.Append(nil, binary.LittleEndian, [6]float64{float64(speeds[i].Load())})
				return twist
			})
		}
		const byFullName = `topic("/r2/cmd_vel").linear.x > topic("/r1/cmd_vel").linear.x`
		tokens := r.token("admin") + r.token("only-r1") + "robots = [\"r1\"]\n"
		b := r.serve("a", r.address(), tokens+bridgeTable(ros, limitWhen(byFullName)))
		c := b.client("admin")
		c.subscribe("named", "r1", byFullName)
		c.state(1, "named", false)

		// The same text stays blind for a token that covers one robot, although the topic is open.
		restricted := b.client("only-r1")
		restricted.subscribe("named", "r1", byFullName)
		restricted.await(1, `no topic[^ ]*/r2/cmd_vel[^ ]* .if it belongs to another robot, use a token for all robots`)
		restricted.subscribe("own", "r1", byFullName+` || topic("/r1/cmd_vel").linear.x == 2`)

		c.subscribe("relative", "r1", `other("r2", topic("cmd_vel").linear.x) > topic("cmd_vel").linear.x`)
		c.subscribe("absolute", "r1", `other("r2", topic("/r2/cmd_vel").linear.x) > topic("/r1/cmd_vel").linear.x`)
		c.state(1, "relative", false)
		c.state(1, "absolute", false)
		speeds[1].Store(1)
		c.state(1, "relative", true)
		c.state(1, "absolute", true)
		c.state(1, "named", true)
		b.guardIs("active")
		speeds[0].Store(2)
		restricted.state(1, "own", true)
		if found := restricted.find(`"state":true`); len(found) != 1 {
			t.Errorf("a token for r1 got %d true states, want only that of r1's own topic", len(found))
		}
		c.state(2, "relative", false)
		c.state(2, "absolute", false)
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
			r := newReloadRig(t)
			bag, err := filepath.Abs("../../testdata/bags/" + c.bag)
			r.must(err)
			address := r.address()
			viewer := &reloadable{reloadRig: r, url: fmt.Sprint("http://", address)}
			viewer.process, viewer.lineLog = r.start("view", bag, "--from", c.from, "--listen", address)
			viewer.await(1, `http://`)
			client := viewer.client("")
			client.subscribe("recipe", c.robot, c.condition)
			client.state(1, "recipe", true)
		})
	}
}

func TestROSClipWithTopicOfAnotherRobot(t *testing.T) {
	for topic, want := range map[string]int{"/r1/alarm": http.StatusOK, "/r2/alarm": http.StatusForbidden} {
		t.Run(topic, func(t *testing.T) {
			t.Parallel()
			rigtest.Simulate(t, func(t *testing.T) {
				r := newReloadRig(t)
				ros := roslivetest.New(rigtest.Of(t), roslivetest.Config{})
				addROSRobot(t, ros, "/r1", "base_link")
				addROSRobot(t, ros, "/r2", "base_link")
				repeatROS(t, ros, topic, "std_msgs/Bool", func(int64) []byte { return []byte{1} })
				token := r.token("admin") + "robots = [\"r1\"]\n" // get uses it
				rule := fmt.Sprintf("[[rule]]\nname = \"alarm\"\nrobots = [\"r1\"]\nwhen = 'topic(%q).data'\nrecord = { before = 1, after = 0.2 }\n", topic)
				b := r.serve("a", r.address(), token+bridgeTable(ros, rule))
				var name []string
				until(t, "a clip is listed", func() bool {
					name = regexp.MustCompile(`"name":"([^"]+)"`).FindStringSubmatch(b.get("/api/clips"))
					return name != nil
				})
				status, _, _ := strings.Cut(b.get("/api/clips/"+name[1]), " ")
				if status != fmt.Sprint(want) {
					t.Errorf("a token for r1 got status %s, want %d", status, want)
				}
			})
		})
	}
}

// A stamp that falls behind shows a delay, whatever the other robot's clock says.
func TestROSLateTopicOfAnotherRobot(t *testing.T) {
	for _, ahead := range []time.Duration{0, 8 * time.Second, -8 * time.Second} {
		t.Run(ahead.String(), func(t *testing.T) {
			t.Parallel()
			rigtest.Simulate(t, func(t *testing.T) {
				r := newReloadRig(t)
				ros := roslivetest.New(rigtest.Of(t), roslivetest.Config{})
				addROSRobot(t, ros, "/r1", "base_link")
				addROSRobot(t, ros, "/r2", "base_link")
				var delay, sent atomic.Int64
				repeatROS(t, ros, "/r2/speed", "geometry_msgs/TwistStamped", func(stamp int64) []byte {
					sent.Add(1)
					return append(recipeHeader(stamp+int64(ahead)-delay.Load()), make([]byte, 48)...)
				})
				rule := limitWhen(`topic("/r2/speed").twist.linear.x > 1 || laser.min < 0.5`) + "robots = [\"r1\"]\n"
				b := r.serve("a", r.address(), bridgeTable(ros, rule))
				b.guardIs("clear")
				withRate := sent.Load() + 20
				until(t, "the topic has a rate", func() bool { return sent.Load() > withRate })
				b.guardIs("clear")
				delay.Store(int64(5 * time.Second))
				b.guardIsBlind(`topic[^ ]*/r2/speed[^ ]* is stale`)
				ros.Advertise("/r2/new", "std_msgs/Bool") // the robots are laid out again
				b.staysBlind(&sent)
				delay.Store(0)
				b.guardIs("clear")
			})
		})
	}
}

// staysBlind checks that no rule is clear during the next 20 messages.
func (b *reloadable) staysBlind(sent *atomic.Int64) {
	b.Helper()
	last := sent.Load() + 20
	until(b.T, "20 messages are sent", func() bool {
		if listed := b.get("/api/robots"); strings.Contains(listed, `"state":"clear"`) {
			b.Fatalf("a rule is clear on an old message: %s", listed)
		}
		return sent.Load() > last
	})
}

// Stamps that are over 60 s from the robot's clock would count as those of another clock.
func TestROSFrozenTopicStaysStale(t *testing.T) {
	t.Parallel()
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		ros := roslivetest.New(rigtest.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		var frozenAt, sent atomic.Int64
		repeatROS(t, ros, "/speed", "geometry_msgs/TwistStamped", func(stamp int64) []byte {
			sent.Add(1)
			return append(recipeHeader(cmp.Or(frozenAt.Load(), stamp)-int64(59*time.Second)), make([]byte, 48)...)
		})
		b := r.serve("a", r.address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`topic("speed").twist.linear.x > 1`)))
		b.guardIs("clear")
		withRate := sent.Load() + 20
		until(t, "the topic has a rate", func() bool { return sent.Load() > withRate })
		frozenAt.Store(time.Now().UnixNano())
		b.guardIsBlind(".*is stale")
		b.staysBlind(&sent)
		ros.Advertise("/new", "std_msgs/Bool")
		b.staysBlind(&sent)
		b.reconnectROS(ros)
		b.staysBlind(&sent)
	})
}

func TestROSTopicWhoseClockStepsBackIsStaleUntilForget(t *testing.T) {
	t.Parallel()
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		ros := roslivetest.New(rigtest.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		var step, sent atomic.Int64
		repeatROS(t, ros, "/speed", "geometry_msgs/TwistStamped", func(stamp int64) []byte {
			sent.Add(1)
			return append(recipeHeader(stamp-step.Load()), make([]byte, 48)...)
		})
		b := r.serve("a", r.address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`topic("speed").twist.linear.x > 1`)))
		b.guardIs("clear")
		withRate := sent.Load() + 20
		until(t, "the topic has a rate", func() bool { return sent.Load() > withRate })
		step.Store(int64(time.Hour))
		b.guardIsBlind(".*is stale.*forget")
		b.forgetROS("r0")
		b.guardIs("clear")
	})
}

// Until r2 has a sensor, its namespace is no robot's, and r1 has the topic as its own.
func TestROSTopicOfARobotThatStartsLater(t *testing.T) {
	t.Parallel()
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		ros := roslivetest.New(rigtest.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "/r1", "base_link")
		ros.Advertise("/r2/busy", "std_msgs/Bool")
		ros.Advertise("/r2/docked", "std_msgs/Bool")
		var sent atomic.Int64
		repeatROS(t, ros, "/r2/speed", "geometry_msgs/TwistStamped", func(stamp int64) []byte {
			sent.Add(1)
			return append(recipeHeader(stamp+int64(3*time.Second)), make([]byte, 48)...)
		})
		tokens := r.token("admin") + r.token("only-r1") + "robots = [\"r1\"]\n"
		b := r.serve("a", r.address(), tokens+bridgeTable(ros, limitWhen(`topic("/r2/busy").data || topic("/r2/speed").twist.linear.x > 1`)+"robots = [\"r1\"]\n"))
		restricted := b.client("only-r1")
		restricted.subscribe("busy", "r1", `topic("/r2/busy").data`)
		until(t, "the topic is read", func() bool { return ros.Subscribed("/r2/busy") })
		ros.Publish("/r2/busy", []byte{1})
		restricted.state(1, "busy", true)
		b.guardIs("active")
		withRate := sent.Load() + 20
		until(t, "the speed has a rate", func() bool { return sent.Load() > withRate })

		addROSRobot(t, ros, "/r2", "base_link")
		restricted.await(1, `no topic[^ ]*/r2/busy[^ ]* .if it belongs to another robot`)
		b.guardIs("active")
		c := b.client("admin")
		c.subscribe("docked", "r1", `topic("/r2/docked").data`)
		until(t, "the second topic is read", func() bool { return ros.Subscribed("/r2/docked") })
		ros.Publish("/r2/docked", []byte{1})
		c.state(1, "docked", true)
		afterTimeout := sent.Load() + 20
		until(t, "the speed could have expired", func() bool { return sent.Load() > afterTimeout })
		ros.Publish("/r2/busy", []byte{0})
		b.guardIs("clear")
		if sessions := b.find(`robot up.*r1`); len(sessions) != 1 {
			t.Errorf("r1 had %d sessions, want 1", len(sessions))
		}
	})
}

// Forgetting a scanner restarts the session. The motor's node has died after its error.
func TestROSForgetKeepsAnErrorOfThePresentConnection(t *testing.T) {
	t.Parallel()
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		ros := roslivetest.New(rigtest.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		repeatROS(t, ros, "/scan_rear", "sensor_msgs/LaserScan", func(stamp int64) []byte { return ros.Scan(stamp, "base_link", 3, 3, 3) })
		diagnostics := func(stamp int64, name string, level byte) []byte {
			return slices.Concat(recipeHeader(stamp), []byte{1, 0, 0, 0, level}, recipeString(name), make([]byte, 12))
		}
		repeatROS(t, ros, "/diagnostics", "diagnostic_msgs/DiagnosticArray", func(stamp int64) []byte { return diagnostics(stamp, "lidar", 0) })
		b := r.serve("a", r.address(), bridgeTable(ros, "robot = \"r0\"\n"+limitWhen(`any(topic("/diagnostics").components, .level >= 2)`)))
		b.guardIs("clear")
		ros.Publish("/diagnostics", diagnostics(time.Now().UnixNano(), "camera", 0))
		ros.Publish("/diagnostics", diagnostics(time.Now().UnixNano(), "motor", 2))
		b.guardIs("active")

		ros.Unadvertise("/scan_rear")
		forget := []string{"send", "r0", "forget", "--broker", "ws" + strings.TrimPrefix(b.url, "http") + "/ws"}
		b.prints("forgot laser:1 of r0", forget...)
		b.await(2, "robot up")
		c := b.client("")
		c.subscribe("expired", "r0", `all(topic("/diagnostics").components, .name != "camera")`)
		c.state(1, "expired", true)
		c.subscribe("motor", "r0", `any(topic("/diagnostics").components, .name == "motor")`)
		c.state(1, "motor", true)
		b.guardIs("active")

		// The restart has made the error one that forget can drop, but not together with a sensor.
		ros.Unadvertise("/scan")
		b.prints(`(?s)forgot laser:0 of r0\n.*warning: r0 still has a fault of component "motor"`, forget...)
		b.await(3, "robot up")
		b.prints(`forgot component "motor" of r0\nwarning: rules now ignore the fault of component "motor"`, forget...)
		b.guardIs("clear")
	})
}
