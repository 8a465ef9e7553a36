//go:build unix

package ros

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/cmd/callboard/internal/testing/sdktest"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
)

var eventTopics = map[string]string{
	"/odom":    "nav_msgs/msg/Odometry",
	"/tf":      "tf2_msgs/msg/TFMessage",
	"/stop":    "std_msgs/msg/Bool",
	"/lift":    "std_msgs/msg/UInt8",
	baseOutput: "geometry_msgs/msg/Twist",
}

// eventBridge is a ROS 2 bridge: a mock, or the real server of Foxglove's SDK.
type eventBridge interface {
	Publish(topic string, data []byte)
	SetLatched(topic string, data []byte)
	SetPublisher(topic string, isRunning bool)
	setWeakLink(isWeak bool)
	// publishToBeDropped publishes a message that the overflow of the queue must drop.
	publishToBeDropped(topic string, data []byte)
}

type mockEventBridge struct{ *roslivetest.Bridge }

func (b mockEventBridge) SetPublisher(topic string, isRunning bool) {
	var publishers []string
	if isRunning {
		publishers = []string{"/robot"}
	}
	b.SetNodes(topic, publishers, []string{"/foxglove_bridge"})
}

func (b mockEventBridge) setWeakLink(isWeak bool) {
	if isWeak {
		b.Throttle(0.2)
	} else {
		b.Throttle(1)
	}
}

func (b mockEventBridge) publishToBeDropped(topic string, data []byte) { b.Publish(topic, data) }

type sdkEventBridge struct {
	*sdktest.Server
	link *sdktest.Link
}

func (b sdkEventBridge) setWeakLink(isWeak bool) {
	if isWeak {
		b.link.SetRate(16 << 10)
	} else {
		b.link.SetRate(0)
	}
}

// publishToBeDropped drops the message itself, which looks the same to the broker. The server's
// thread takes messages from the queue's head while it overflows, so any one of them may get through.
func (sdkEventBridge) publishToBeDropped(string, []byte) {}

// eventRobot is a ROS robot r0 with a broker, and a controller that insists on driving.
type eventRobot struct {
	*commandtest.Reloadable
	bridge    eventBridge
	address   string
	encoder   *roslivetest.Bridge
	commander *commandtest.ReloadClient
	askedAt   time.Time
	isMoving  atomic.Bool
	starts    atomic.Int64 // commands other than zero
}

// onMockBridge runs a test in simulated time.
func onMockBridge(t *testing.T, test func(*eventRobot)) {
	rig.Simulate(t, func(t *testing.T) {
		r := &eventRobot{Reloadable: &commandtest.Reloadable{ReloadRig: commandtest.NewReloadRig(t)}}
		obey := func(topic, _ string, twist []byte) { r.obey(topic, twist) }
		r.encoder = roslivetest.New(rig.Of(t), roslivetest.Config{ROS2: true, SDK: true, Published: obey})
		r.bridge = mockEventBridge{r.encoder}
		r.address = r.encoder.URL
		for topic, messageType := range eventTopics {
			r.encoder.Advertise(topic, strings.Replace(messageType, "/msg/", "/", 1))
			r.bridge.SetPublisher(topic, topic != baseOutput)
		}
		test(r)
	})
}

// onBothBridges also runs it on the real server.
func onBothBridges(t *testing.T, test func(*eventRobot)) {
	t.Parallel()
	t.Run("mock", func(t *testing.T) { onMockBridge(t, test) })
	t.Run("sdk", func(t *testing.T) {
		systemtest.Require(t)
		r := &eventRobot{encoder: roslivetest.New(t, roslivetest.Config{ROS2: true})}
		server := sdktest.New(t, sdktest.Config{Published: r.obey, Topics: eventTopics})
		link := sdktest.NewLink(t, server)
		r.Reloadable = &commandtest.Reloadable{ReloadRig: commandtest.NewReloadRig(t)}
		r.bridge = sdkEventBridge{server, link}
		r.address = link.URL
		test(r)
	})
}

func (r *eventRobot) obey(_ string, twist []byte) {
	const cdrHeader = 4
	isMoving := math.Float64frombits(binary.LittleEndian.Uint64(twist[cdrHeader:])) != 0
	r.isMoving.Store(isMoving)
	if isMoving {
		r.starts.Add(1)
	}
}

// repeat calls publish every 50 ms, until the test ends or the result is set.
func (r *eventRobot) repeat(publish func(stamp int64)) (isDead *atomic.Bool) {
	isDead = new(atomic.Bool)
	ctx := r.Context()
	var running sync.WaitGroup
	r.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-ticks {
			if !isDead.Load() {
				publish(time.Now().UnixNano())
			}
		}
	})
	return isDead
}

// driveUnless starts the broker with a zero limit, followed by more TOML, and waits until the robot drives.
func (r *eventRobot) driveUnless(condition, more string) {
	r.Helper()
	r.repeat(func(stamp int64) {
		r.bridge.Publish("/odom", r.encoder.Odometry(stamp, "odom", "base_link", roslivetest.Pose{}, 0, 0))
	})
	const tables = "[[ros]]\naddress = %q\nrobot = 'r0'\n%s[[rule]]\nname = 'guard'\nwhen = %q\nlimit = { speed = 0, turn = 0 }\n%s"
	r.Reloadable = r.Serve("a", r.ReloadRig.Address(), fmt.Sprintf(tables, r.address, commandtest.WithOutput, condition, more))
	r.commander = r.Client("")
	r.drives()
}

func (r *eventRobot) insistUntil(what string, done func() bool) {
	r.Helper()
	isDone := rig.Of(r.T).Eventually(func() bool {
		if time.Since(r.askedAt) > 100*time.Millisecond {
			r.askedAt = time.Now()
			r.commander.Send(`{"op":"command","id":"c%d","robot":"r0","name":"velocity","args":[0.5]}`, r.askedAt.UnixNano())
		}
		return done()
	})
	if !isDone {
		r.Fatalf("timed out waiting until %s: %s", what, r.Get("/api/robots"))
	}
}

func (r *eventRobot) insistFor(span time.Duration) {
	began := time.Now()
	r.insistUntil("the time has passed", func() bool { return time.Since(began) > span })
}

func (r *eventRobot) drives() {
	r.Helper()
	before := r.starts.Load()
	r.insistUntil("the robot drives", func() bool { return r.starts.Load() > before })
}

// stops waits until the robot stands, and the state of its rule has some text.
func (r *eventRobot) stops(state string) {
	r.Helper()
	r.insistUntil("the robot stands with "+state, func() bool {
		return !r.isMoving.Load() && strings.Contains(r.Get("/api/robots"), state)
	})
	r.starts.Store(0)
}

// keepsStanding waits for a state of the rule and another second. The robot must not have started since stops.
func (r *eventRobot) keepsStanding(state string) {
	r.Helper()
	r.insistUntil("the rule has "+state, func() bool { return strings.Contains(r.Get("/api/robots"), state) })
	r.insistFor(time.Second)
	if r.starts.Load() > 0 {
		r.Fatalf("the robot has driven: %s", r.Get("/api/robots"))
	}
}

func (r *eventRobot) whySays(pattern string) {
	r.Helper()
	r.Prints(pattern, "why", "r0", "--broker", "ws"+strings.TrimPrefix(r.URL, "http")+"/ws")
}

// flood publishes messages that the broker subscribes to, but that no rule reads.
func (r *eventRobot) flood(count int) {
	for range count {
		r.bridge.Publish("/tf", r.encoder.Transform(time.Now().UnixNano(), "shelf", "box", roslivetest.Pose{}))
	}
}

func (r *eventRobot) publishLatched(topic string, value byte) {
	r.bridge.SetLatched(topic, cdrBytes(value))
	r.bridge.Publish(topic, cdrBytes(value))
}

func cdrBytes(body ...byte) []byte { return append([]byte{0, 1, 0, 0}, body...) }
