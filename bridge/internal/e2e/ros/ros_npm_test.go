package ros

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// guardedBase stops a robot whose origin is within 1 m of a wall. The scanner is 0.25 m ahead of it.
const guardedBase = `
output = "cmd_vel_safe"
input = "cmd_vel"
[[rule]]
name = "wall"
when = "corridor(laser, 0.2) < 1"
limit = { forward = 0 }
`

// eachROS runs a test on ROS 1 with a simulated clock, and on ROS 2 with the wall clock.
func eachROS(t *testing.T, robots []string, test func(*testing.T, npmOptions)) {
	t.Parallel()
	for _, options := range []npmOptions{
		{Encoding: "ros1", Twist: "Twist", Robots: robots, Simulated: true},
		{Encoding: "cdr", Twist: "TwistStamped", Robots: robots},
	} {
		t.Run(options.Encoding, func(t *testing.T) {
			t.Parallel()
			test(t, options)
		})
	}
}

// firstValues subscribes, and returns the selected values of the first notification.
func firstValues(t *testing.T, c *callboard.Client, s protocol.Subscription) map[string]any {
	t.Helper()
	brokertest.Subscribe(t, c, s)
	defer c.Unsubscribe(t.Context(), s.ID)
	for deadline := time.After(brokertest.Patience); ; {
		select {
		case event := <-c.Events():
			if n, ok := event.(*callboard.Notification); ok && n.Values(s.ID) != nil {
				return n.Values(s.ID)
			}
		case <-deadline:
			t.Fatalf("no notification of %s; blind: %+v", s.Condition, c.Blind(s.ID))
		}
	}
}

func (n *npmBridge) send(c *callboard.Client, robot, name string, args ...any) (json.RawMessage, error) {
	return c.Command(n.t.Context(), callboard.Command{Robot: robot, Name: name, Args: args})
}

func TestNPMBridgeReading(t *testing.T) {
	eachROS(t, []string{"r0"}, func(t *testing.T, options npmOptions) {
		n := startNPMBridge(t, options, "")
		c := brokertest.Attach(t, n.Bridge)
		n.await("r0 is up", func() bool { return brokertest.RobotsNow(t, n.Bridge)["r0"].State == protocol.RobotUp })
		got := firstValues(t, c, protocol.Subscription{
			ID:        "sensors",
			Condition: "corridor(laser, 0.01) < 8 && pose.y > 1",
			Select:    map[string]string{"min": "laser.min", "beams": "laser.count", "ahead": "corridor(laser, 0.01)", "y": "pose.y"},
		})
		want := map[string]any{"min": 5.0, "beams": 181.0, "ahead": 5.25, "y": 2.0}
		if diff := cmp.Diff(want, got, cmpopts.EquateApprox(0, 1e-4)); diff != "" {
			t.Errorf("sensors (-want +got):\n%s", diff)
		}

		n.change("r0", "level", 2) // advertises the topic
		got = firstValues(t, c, protocol.Subscription{
			ID:        "topic",
			Condition: `any(topic("diagnostics").status, .level >= 2)`,
			Select: map[string]string{
				"message": `topic("diagnostics").status[1].message`,
				"rpm":     `topic("diagnostics").status[0].values[0].value`,
			},
		})
		if diff := cmp.Diff(map[string]any{"message": "jammed", "rpm": "900"}, got); diff != "" {
			t.Errorf("topic (-want +got):\n%s", diff)
		}

		if _, err := n.send(c, "r0", "velocity", 0.5, 0, 0); err == nil || !strings.Contains(err.Error(), "output") {
			t.Errorf("a velocity for a robot without an output: %v", err)
		}
		if n.hasLogged("several bases") {
			t.Error("the ground truth counts as a second base")
		}
		for _, report := range n.reported() {
			if report.Subscribed == "/camera/image" || report.Velocity != nil {
				t.Errorf("the server reported %+v", report)
			}
		}
	})
}

func TestNPMBridgeDriving(t *testing.T) {
	t.Parallel()
	for _, encoding := range []string{"ros1", "cdr"} {
		for _, twist := range []string{"Twist", "TwistStamped"} {
			t.Run(encoding+" "+twist, func(t *testing.T) {
				t.Parallel()
				options := npmOptions{Encoding: encoding, Twist: twist, Robots: []string{"r0"}, Simulated: encoding == "ros1"}
				driveNPMRobot(t, startNPMBridge(t, options, guardedBase))
			})
		}
	}
}

func driveNPMRobot(t *testing.T, n *npmBridge) {
	c := brokertest.Attach(t, n.Bridge)
	n.awaitRule("r0", "wall", "clear")
	_, err := n.send(c, "r0", "velocity", 0.5, 0.125, -0.25, 60)
	n.must(err)
	if got := n.awaitVelocity("r0", [3]float64{0.5, 0.125, -0.25}); math.Abs(got.Age) > 5 {
		t.Errorf("the stamp is %v s behind the robot's clock", got.Age)
	}
	n.change("r0", "wall", 0.7)
	n.awaitVelocity("r0", [3]float64{0, 0.125, -0.25})
	_, err = n.send(c, "r0", "stop")
	n.must(err)
	n.awaitVelocity("r0", [3]float64{})

	n.change("r0", "wall", 0.8)
	n.change("r0", "input", 0.75)
	n.awaitVelocity("r0", [3]float64{0.75, 0, 0})
	n.change("r0", "input", 0)
	n.awaitVelocity("r0", [3]float64{})

	n.change("r0", "input", 0.25)
	n.awaitVelocity("r0", [3]float64{0.25, 0, 0})
	n.stopBroker()
	n.awaitVelocity("r0", [3]float64{})
}

func TestNPMBridgeStopNeedsRest(t *testing.T) {
	t.Parallel()
	n := startNPMBridge(t, npmOptions{Encoding: "cdr", Twist: "Twist", Robots: []string{"r0"}}, guardedBase)
	c := brokertest.Attach(t, n.Bridge)
	n.awaitRule("r0", "wall", "clear")
	_, err := n.send(c, "r0", "velocity", 0.5, 0, 0, 60)
	n.must(err)
	n.awaitVelocity("r0", [3]float64{0.5, 0, 0})
	n.change("r0", "deaf", true)
	n.change("r0", "wall", 4)
	firstValues(t, c, protocol.Subscription{ID: "deaf", Condition: "laser.min == 4", Select: map[string]string{"min": "laser.min"}})
	if _, err := n.send(c, "r0", "stop"); err == nil {
		t.Error("a stop was confirmed while the robot drove on")
	}
	n.change("r0", "deaf", false) // the broker is still trying
	firstValues(t, c, protocol.Subscription{ID: "rest", Condition: "position.speed == 0", Select: map[string]string{"x": "position.x"}})
}

func TestNPMBridgeForbidsPublishing(t *testing.T) {
	t.Parallel()
	n := startNPMBridge(t, npmOptions{Encoding: "cdr", Twist: "Twist", Robots: []string{"r0"}, ReadOnly: true}, guardedBase)
	n.awaitRule("r0", "wall", "clear")
	velocity := callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0}, TTL: 0.5}
	if _, err := brokertest.Attach(t, n.Bridge).Command(t.Context(), velocity); err == nil || !strings.Contains(err.Error(), "clientPublish") {
		t.Errorf("got %v, want an error that names the capability", err)
	}
}

// TestNPMBridgeInputFaults has a robot for each fault of the scanner, named after it, and a healthy one.
func TestNPMBridgeInputFaults(t *testing.T) {
	codes := map[string]string{"drop": "silent", "freeze": "stale", "lag": "stale", "invalid": "unseen", "cut": "silent", "unadvertise": "silent"}
	names := []string{"healthy"}
	for fault := range codes {
		names = append(names, fault)
	}
	slices.Sort(names)
	eachROS(t, names, func(t *testing.T, options npmOptions) {
		n := startNPMBridge(t, options, guardedBase)
		for _, robot := range names {
			n.change(robot, "input", 0.5)
		}
		for _, robot := range names {
			n.awaitRule(robot, "wall", "clear")
			n.awaitVelocity(robot, [3]float64{0.5, 0, 0})
		}
		for fault := range codes {
			n.change(fault, "fault", fault)
		}
		for fault, code := range codes {
			n.awaitRule(fault, "wall", code)
			n.awaitVelocity(fault, [3]float64{})
		}
		n.awaitRule("healthy", "wall", "clear")
		n.awaitVelocity("healthy", [3]float64{0.5, 0, 0})
		for fault := range codes {
			n.change(fault, "fault", "none")
		}
		for fault := range codes {
			n.awaitRule(fault, "wall", "clear")
			n.awaitVelocity(fault, [3]float64{0.5, 0, 0})
		}
	})
}

// TestNPMBridgeSilentTopic stops a topic with a steady rate, while the sensors continue.
func TestNPMBridgeSilentTopic(t *testing.T) {
	const rules = `
[[rule]]
name = "expected"
when = 'topic("cmd_vel").linear.x < 0'
expect = "never"
[[rule]]
name = "limited"
when = 'topic("cmd_vel").linear.x < 0'
limit = { speed = 0 }
`
	eachROS(t, []string{"r0"}, func(t *testing.T, options npmOptions) {
		options.Twist = "Twist"
		n := startNPMBridge(t, options, rules)
		n.change("r0", "input", 0.5)
		n.awaitRule("r0", "expected", "clear")
		c := brokertest.Attach(t, n.Bridge)
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "steady", Condition: `topic("cmd_vel").linear.x > 0`})
		brokertest.Flows(t, c, "r0", 60)
		n.change("r0", "input", 0)
		n.awaitRule("r0", "limited", "silent")
		n.awaitRule("r0", "expected", "silent")
	})
}
