package matrixtest

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/internal/testing/rig"
)

const rosWatchdog = 300 * time.Millisecond

// rosNodes are a ROS 1 robot's base, sensors and navigation stack.
type rosNodes struct {
	*robot
	bridge   *roslivetest.Bridge
	watchdog *time.Timer
	lastLift []byte
	stop     stopNode
}

func serveROS(r *robot, phase float64) {
	n := &rosNodes{robot: r}
	n.watchdog = time.AfterFunc(rosWatchdog, func() { r.setSpeed(0) })
	host := struct {
		testing.TB
		*rig.Host
	}{r.world.TB, r.world.NewHost()}
	n.bridge = roslivetest.New(host, roslivetest.Config{Published: n.obey})
	r.cable = host.Cable
	r.address = n.bridge.URL
	n.advertise("/odom", "nav_msgs/Odometry")
	n.advertise("/cmd_vel", "geometry_msgs/Twist")
	n.bridge.SetNodes("/cmd_vel_safe", nil, []string{"/base"})
	switch r.world.input {
	case scanner:
		n.advertise("/scan", "sensor_msgs/LaserScan")
	case diagnostics:
		n.advertise("/diagnostics", "diagnostic_msgs/DiagnosticArray")
	case lift:
		n.advertise("/lift", "plant_msgs/Lift", "float64 height")
	case stopTopic:
		n.advertise("/stop", "std_msgs/Bool")
		n.advertise("/tf", "tf2_msgs/TFMessage")
	}
	r.world.repeat(phase, period, n.report)
}

func (n *rosNodes) advertise(topic, messageType string, definition ...string) {
	n.bridge.Advertise(topic, messageType, definition...)
	n.bridge.SetNodes(topic, []string{topic + "_node"}, nil)
}

func (n *rosNodes) obey(topic, _ string, twist []byte) {
	if topic == "/cmd_vel_safe" {
		n.watchdog.Reset(rosWatchdog)
		n.setSpeed(math.Float64frombits(binary.LittleEndian.Uint64(twist)))
	}
}

func (n *rosNodes) publish(topic string, message []byte) {
	n.bridge.PublishAt(topic, n.truth().stamp(), message)
}

func (n *rosNodes) report() {
	if s, ok := n.sense(odometry); ok {
		pose := roslivetest.Pose{X: s.travel - s.odometryZero}
		n.publish("/odom", n.bridge.Odometry(s.stamp(), "odom", "base_link", pose, s.speed, 0))
	}
	if n.world.now() >= 0 {
		n.publish("/cmd_vel", n.bridge.Twist(n.asks, 0))
	}
	if n.world.input == stopTopic {
		n.reportStop(n.truth())
		return
	}
	s, ok := n.sense(n.world.input)
	if !ok {
		return
	}
	switch n.world.input {
	case scanner:
		n.publish("/scan", n.bridge.Scan(s.stamp(), "base_link", s.ranges()...))
	case diagnostics:
		n.publish("/diagnostics", encodeDiagnostics(s))
	case lift:
		n.reportLift(s)
	}
}

// reportLift publishes only changes, on a latched topic.
func (n *rosNodes) reportLift(s state) {
	height := 0.0
	if s.isTriggered {
		height = 2
	}
	message := binary.LittleEndian.AppendUint64(nil, math.Float64bits(height))
	if bytes.Equal(message, n.lastLift) {
		return
	}
	n.lastLift = message
	n.bridge.Latch("/lift", message)
	n.publish("/lift", message)
}

// encodeDiagnostics lets the nodes "lidar" and "motor" report in turns.
func encodeDiagnostics(s state) []byte {
	const errorLevel = 2
	name := "lidar"
	var level byte
	isMotorsTurn := s.stamp()/int64(duration(period))%2 == 0
	if isMotorsTurn && !s.hasNodeEnded {
		name = "motor"
		if s.isTriggered {
			level = errorLevel
		}
	}
	var message []byte
	// The header's sequence number, stamp and empty frame, and the number of statuses.
	for _, word := range []int64{0, s.stamp() / 1e9, s.stamp() % 1e9, 0, 1} {
		message = binary.LittleEndian.AppendUint32(message, uint32(word))
	}
	message = append(message, level)
	message = binary.LittleEndian.AppendUint32(message, uint32(len(name)))
	message = append(message, name...)
	return append(message, make([]byte, 12)...) // no text, hardware id or values
}
