//go:build unix

package ros

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

const (
	baseStep   = 20 * time.Millisecond
	baseOutput = "/cmd_vel_safe"
	baseWall   = 3.0                     // m ahead of the start
	baseClock  = 30 * int64(time.Second) // by which the robot's clock is ahead
)

// lossyBase is a ROS robot behind a bridge. It has no watchdog, loses the first message of
// each connection, and loses the last one, which it obeys only after a step.
type lossyBase struct {
	*roslivetest.Bridge
	t *testing.T

	mu sync.Mutex
	baseState
}

// baseState is what a test may change and inspect.
type baseState struct {
	twistType string  // other messages are lost
	odometry  string  // a fault: "missing", "frozen", "late" or "noisy"
	deaf      bool    // it ignores all commands
	input     float64 // m/s that a controller publishes on /cmd_vel, unless 0

	wall float64 // m; unless 0, the base is on a treadmill at this distance from a wall

	clockStep time.Duration // of the odometry's stamps

	x, speed float64
	distance float64   // m, also on a treadmill
	obeyed   []float64 // m/s
	stamp    int64     // of the latest TwistStamped
	steps    int

	greeted          bool
	arrived, pending []float64
}

func newLossyBase(t *testing.T, config roslivetest.Config, twistType string, listedTypes ...string) *lossyBase {
	b := &lossyBase{t: t, baseState: baseState{twistType: twistType}}
	config.Published = b.receive
	config.ClockLead = time.Duration(baseClock) // the bridge runs on the robot
	b.Bridge = roslivetest.New(rig.Of(t), config)
	b.Advertise("/odom", "nav_msgs/Odometry")
	b.Advertise("/scan", "sensor_msgs/LaserScan")
	for _, listed := range listedTypes {
		b.Advertise(baseOutput, "geometry_msgs/"+listed)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(baseStep); t.Context().Err() == nil; <-ticks {
			b.step()
		}
	})
	return b
}

func (b *lossyBase) receive(topic, schemaName string, data []byte) {
	const twistSize, cdrHeader = 48, 4
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.greeted && !b.deaf && topic == baseOutput && strings.HasSuffix(schemaName, "/"+b.twistType) {
		b.arrived = append(b.arrived, math.Float64frombits(binary.LittleEndian.Uint64(data[len(data)-twistSize:])))
		b.stamp = int64(binary.LittleEndian.Uint32(data[cdrHeader:])) * int64(time.Second) // ROS 1 has seq there
	}
	b.greeted = true
}

func (b *lossyBase) step() {
	connected := b.Subscribed("/scan") || b.Subscribed("/odom")
	b.mu.Lock()
	defer b.mu.Unlock()
	if !connected {
		b.greeted = false
		b.arrived = nil
		b.pending = nil
	}
	for _, speed := range b.pending {
		b.speed = speed
		b.obeyed = append(b.obeyed, speed)
	}
	b.pending = b.arrived
	b.arrived = nil
	b.distance += b.speed * baseStep.Seconds()
	ahead := b.wall + 0.001*math.Sin(float64(b.steps)) // equal scans would count as frozen
	if b.wall == 0 {
		b.x += b.speed * baseStep.Seconds()
		ahead = baseWall - b.x
	}
	b.steps++

	now := time.Now().UnixNano() + baseClock
	b.Publish("/scan", b.Scan(now, "base_link", slices.Repeat([]float32{float32(ahead)}, 9)...))
	if b.input != 0 {
		b.Publish("/cmd_vel", b.Twist(b.input, 0))
	}
	report := func(stamp int64, x, speed float64) {
		b.Publish("/odom", b.Odometry(stamp+int64(b.clockStep), "odom", "base_link", roslivetest.Pose{X: x}, speed, 0))
	}
	switch b.odometry {
	case "":
		report(now, b.x, b.speed)
	case "noisy":
		report(now, b.x, b.speed+0.03*math.Sin(2*float64(b.steps)))
	case "frozen":
		report(baseClock, 0, 0)
	case "late": // it shows the rest before the start
		report(now-int64(10*time.Second), 0, 0)
	}
}

func (b *lossyBase) change(apply func(*baseState)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	apply(&b.baseState)
}

func (b *lossyBase) state() baseState {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.baseState
}

func (b *lossyBase) awaitSpeed(speed float64) {
	b.t.Helper()
	commandtest.Until(b.t, "the base has the expected speed", func() bool { return b.state().speed == speed })
}

// keepsSpeed checks that the base obeys no other speed for a number of steps.
func (b *lossyBase) keepsSpeed(speed float64, steps int) {
	b.t.Helper()
	before := b.state()
	commandtest.Until(b.t, "the steps have passed", func() bool { return b.state().steps >= before.steps+steps })
	speeds := append([]float64{before.speed}, b.state().obeyed[len(before.obeyed):]...)
	if slices.ContainsFunc(speeds, func(v float64) bool { return v != speed }) {
		b.t.Fatalf("the base obeyed %v, want only %v", speeds, speed)
	}
}
