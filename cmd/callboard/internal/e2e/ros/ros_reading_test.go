//go:build unix

package ros

import (
	"encoding/pem"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"

	"github.com/gorilla/websocket"
)

// repeatROS advertises a topic and publishes on it until the test ends.
func repeatROS(t *testing.T, b *roslivetest.Bridge, topic, messageType string, encode func(stamp int64) []byte) {
	b.Advertise(topic, messageType)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(50 * time.Millisecond); t.Context().Err() == nil; <-ticks {
			b.Publish(topic, encode(time.Now().UnixNano()))
		}
	})
}

// addROSRobot adds a robot at x = 2 whose scanner, in a frame, sees a wall all around.
func addROSRobot(t *testing.T, b *roslivetest.Bridge, prefix, frame string) (wall *atomic.Int32) {
	wall = new(atomic.Int32)
	wall.Store(3)
	repeatROS(t, b, prefix+"/scan", "sensor_msgs/LaserScan", func(stamp int64) []byte {
		return b.Scan(stamp, prefix+"/"+frame, slices.Repeat([]float32{float32(wall.Load())}, 19)...)
	})
	repeatROS(t, b, prefix+"/odom", "nav_msgs/Odometry", func(stamp int64) []byte {
		return b.Odometry(stamp, prefix+"/odom", prefix+"/base_link", roslivetest.Pose{X: 2}, 0, 0)
	})
	return wall
}

func TestROSRobotsAppearAndReconnect(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{ROS2: true, TLS: true})
		r.WriteFile("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ros.Server.Certificate().Raw})))
		wall := addROSRobot(t, ros, "/a", "base_link")
		ros.Advertise("/a/image", "sensor_msgs/Image")
		table := fmt.Sprintf("[gateway]\nlisten = \"127.0.0.1:0\"\n[[ros]]\naddress = %q\nca_file = \"ca.pem\"\n", ros.URL)
		b := r.Serve("b", r.Address(), table)
		c := b.Client("")
		c.Subscribe("near", "a", "laser.front < 2 && position.x == 2")
		c.State(1, "near", false)
		wall.Store(1)
		c.State(1, "near", true)
		b.StatusShows(`(?s)topic .*/a/image .*skipped.*topic .*/a/scan .*laser:0`)

		// A new robot and a reload leave the first robot alone.
		addROSRobot(t, ros, "/b", "base_link")
		c.Subscribe("other", "b", "laser.min == 3")
		c.State(1, "other", true)
		b.Reload(table + "[zones]\ndock = [[0, 0], [1, 0], [1, 1]]\n")
		wall.Store(3)
		c.State(2, "near", false)
		const up = `"robot":"a".*"state":"up"`
		if n := len(c.Find(up)); n != 1 {
			t.Errorf("the first robot came up %d times", n)
		}
		if ros.Subscribed("/a/image") {
			t.Error("an unused topic is subscribed")
		}
		gateway := regexp.MustCompile(`"gateway":"([^"]+)"`).FindStringSubmatch(b.Get("/api/robots"))[1]
		r.Prints(`gateway.log [1-9]`, "record", "-o", filepath.Join(r.Dir, "gateway.log"), "--player", gateway, "--device", "laser", "--duration", "1500ms")

		ros.Disconnect()
		c.Await(2, up)
		wall.Store(1)
		c.State(2, "near", true)

		b.Reload("[gateway]\nlisten = \"127.0.0.1:0\"\n")
		commandtest.Until(t, "the bridge is left", func() bool { return !ros.Subscribed("/a/scan") })
		b.Shows("/api/robots", `"robot":"a"`, false)
	})
}

func TestROSTopicThatAppearsLater(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		b := r.Serve("b", r.Address(), fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"r0\"\n", ros.URL))
		b.Shows("/api/robots", `"state":"up"`, true)
		c := b.Client("")
		c.Subscribe("hot", "r0", `topic("heat").level > 5`)
		c.Await(1, `"id":"hot"`)
		ros.Advertise("/heat", "lab/Heat", "uint8 level")
		commandtest.Until(t, "the topic is subscribed", func() bool { return ros.Subscribed("/heat") })
		ros.Publish("/heat", []byte{9})
		c.State(1, "hot", true)

		ros.Publish("/heat", []byte{1, 2, 3})
		ros.Publish("/scan", []byte{1})
		ros.Publish("/odom", make([]byte, 31<<20))
		ros.Send(websocket.TextMessage, []byte("{"))
		b.StatusShows(`(?s)malformed message of /heat.*malformed message of /scan.*/odom is skipped: it has more than 30 MiB.*malformed frame`)
		ros.Publish("/heat", []byte{1})
		c.Await(1, `"id":"hot","state":false`)
		c.Lacks(`(?s)"id":"hot","state":true.*"state":"away"`)

		c.Send(`{"op":"unsubscribe","id":"hot"}`)
		commandtest.Until(t, "the topic is unsubscribed", func() bool { return !ros.Subscribed("/heat") })
	})
}

func TestROSScannerIsBlindUntilItsTransformIsFetched(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "laser")
		ros.Advertise("/tf_static", "tf2_msgs/TFMessage")
		table := fmt.Sprintf(`[[ros]]
address = %q
[[rule]]
name = "any"
when = "laser.min < 1"
limit = { forward = 0 }
[[rule]]
name = "left"
when = "laser.left > 5" # a return in an unknown direction does not refute it
limit = { forward = 0 }
`, ros.URL)
		b := r.Serve("b", r.Address(), table)
		c := b.Client("")
		b.StatusShows(`(?s)rule any \S*=clear.*rule left \S*=blind.*no path from base_link to laser`)

		b.Reload(table + "[robot.robot.device.laser]\nmount = [0, 0, 0]\n")
		b.StatusShows(`rule left \S*=clear`)
		b.Reload(table)
		c.Subscribe("back", "robot", "sector(laser, 150, 210) == 3")
		ros.Latch("/tf_static", ros.Transform(0, "base_link", "laser", roslivetest.Pose{Yaw: math.Pi}))
		c.State(1, "back", true)
	})
}

func TestROSPoseTopic(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "", "base_link")
		b := r.Serve("b", r.Address(), fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"r0\"\n[robot.r0]\npose_topic = \"mocap\"\n", ros.URL))
		c := b.Client("")
		c.Subscribe("placed", "r0", `pose.x > 6.9 && pose.source == "localize"`)
		b.StatusShows(`has no pose.*the bridge has no topic`)
		c.Lacks(`"id":"placed","state":`)
		repeatROS(t, ros, "/mocap", "geometry_msgs/PoseStamped", func(stamp int64) []byte { return ros.PoseStamped(stamp, "map", roslivetest.Pose{X: 7}) })
		c.State(1, "placed", true)
	})
}

func TestROSBridgeThatCannotBeReadIsListed(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "/a", "base_link")
		addROSRobot(t, ros, "/b", "base_link")
		gone := roslivetest.New(rig.Of(t), roslivetest.Config{})
		gone.Server.Close()
		b := r.Serve("b", r.Address(), fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"r0\"\n[[ros]]\naddress = %q\n", ros.URL, gone.URL))
		b.StatusShows(`(?s)warning .*several robots \(a, b\).*warning .*start foxglove_bridge`)
	})
}

func TestROSInitAndRecord(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		t.Chdir(r.Dir)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{ROS2: true})
		addROSRobot(t, ros, "/a", "base_link")
		r.Prints(`callboard.toml`, "init", "--ros", ros.URL)
		text, err := os.ReadFile(filepath.Join(r.Dir, "callboard.toml"))
		r.Must(err)
		if !regexp.MustCompile(`(?s)\[\[ros\]\].*/a/scan is laser:0.*robot = "a"\nnamespace = "/a"`).Match(text) {
			t.Errorf("init wrote:\n%s", text)
		}
		r.Prints(`a.mcap [1-9]`, "record", "--config", "callboard.toml", "-o", "a.mcap", "--duration", "1s")
		r.WriteFile("pose.toml", "[robot.a]\npose_topic = \"mocap\"\n")
		r.Prints(`pose.toml:2:1: .*pose_topic: has no effect`, "query", "--config", "pose.toml", "a.mcap", "laser.front == 3")
		r.Prints(`(?m)\ba\s+laser`, "query", "a.mcap", "laser.front == 3 && position.x == 2")
	})
}

func TestROSRobotSurvivesASwitchover(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		ros := roslivetest.New(rig.Of(t), roslivetest.Config{})
		addROSRobot(t, ros, "/a", "base_link")
		listen := [2]string{r.Address(), r.Address()}
		inner := [2]string{r.Address(), r.Address()}
		var sides [2]*commandtest.Reloadable
		for i := range sides {
			const tables = "[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.5\n[[ros]]\naddress = %q\n"
			sides[i] = r.Serve("b", listen[i], fmt.Sprintf(tables, 'A'+i, inner[i], inner[1-i], listen[1-i], ros.URL))
		}
		active := 0
		commandtest.Until(t, "a side is active", func() bool {
			active = 1 - active
			return strings.HasPrefix(sides[active].Get("/readyz"), "200")
		})
		standby := sides[1-active]
		sides[active].Shows("/api/robots", `"state":"up"`, true)
		standby.Shows("/api/standby", `"in_step":true.*"robots_unaligned":0`, true)
		r.Must(sides[active].Process.Signal(os.Interrupt))
		standby.Shows("/readyz", `^200`, true)
		c := standby.Client("")
		c.Subscribe("far", "a", "laser.front == 3")
		c.State(1, "far", true)
	})
}
