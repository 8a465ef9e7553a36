//go:build linux

package releases

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

const parkedReadingPeriod = 50 * time.Millisecond

// parkedRobot is the driver of a real robot that stays where it is and sees no obstacle.
type parkedRobot struct {
	x         float64 // m
	lasers    uint16
	publisher server.Publisher
}

func (r *parkedRobot) Devices() []server.DeviceInfo {
	all := []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "p2os"}}
	for i := range r.lasers {
		all = append(all, server.DeviceInfo{Interf: player.InterfaceLaser, Index: i, Driver: "sicklms200"})
	}
	return all
}

func (r *parkedRobot) Attach(p server.Publisher) { r.publisher = p }
func (r *parkedRobot) Open(player.Addr) error    { return nil }
func (r *parkedRobot) Close(player.Addr)         {}

func (r *parkedRobot) Handle(c *server.Call) {
	if c.Header.Type != player.Command {
		c.Nack(nil)
	}
}

func (r *parkedRobot) Run(ctx context.Context) error {
	state := &iface.Position2DData{Pos: iface.Pose2D{Px: r.x}}
	scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{5, 5, 5}}
	for ticks := time.Tick(parkedReadingPeriod); ctx.Err() == nil; <-ticks {
		now := float64(time.Now().UnixMicro()) / 1e6
		r.publisher.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, now, state)
		for i := range r.lasers {
			r.publisher.Publish(player.Addr{Interf: player.InterfaceLaser, Index: i}, iface.DataLaserScan, now, scan)
		}
	}
	return nil
}

// inBackground runs a function until stop is called or the test ends.
func (d *deployment) inBackground(run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(d.ctx)
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	d.t.Cleanup(stop)
	return stop
}

// startParked starts the Player server of a parkedRobot.
func (d *deployment) startParked(x float64, lasers uint16) (address string, stop func()) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	d.must(err)
	robot, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{&parkedRobot{x: x, lasers: lasers}}})
	d.must(err)
	stop = d.inBackground(func(ctx context.Context) { _ = robot.Run(ctx) })
	return listener.Addr().String(), stop
}

// parkedPlayers starts robots without lasers, and returns their [[player]] tables.
func (d *deployment) parkedPlayers(names ...string) (tables string) {
	for _, name := range names {
		address, _ := d.startParked(0, 0)
		tables += playerTable(name, address)
	}
	return tables
}

func playerTable(robot, address string) string {
	return fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", address, robot)
}

// startParkedROS starts the bridge of a ROS robot with a scanner on each topic.
func (d *deployment) startParkedROS(topics ...string) (url string) {
	ros := roslivetest.New(d.t, roslivetest.Config{})
	ros.Advertise("/odom", "nav_msgs/Odometry")
	for _, topic := range topics {
		ros.Advertise(topic, "sensor_msgs/LaserScan")
	}
	d.inBackground(func(ctx context.Context) {
		for ticks := time.Tick(parkedReadingPeriod); ctx.Err() == nil; <-ticks {
			now := time.Now().UnixNano()
			ros.Publish("/odom", ros.Odometry(now, "odom", "base_link", roslivetest.Pose{}, 0, 0))
			for _, topic := range topics {
				ros.Publish(topic, ros.Scan(now, "base_link", 5, 5, 5))
			}
		}
	})
	return ros.URL
}

// silentArm is the driver of an arm that accepts commands and sends no readings.
type silentArm struct{ parkedRobot }

func (*silentArm) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfaceActarray, Driver: "arm"}}
}

func (*silentArm) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// startDiagnosingROS starts the bridge of a ROS robot on which one component keeps reporting a level.
func (d *deployment) startDiagnosingROS(component string, level byte) (url string) {
	ros := roslivetest.New(d.t, roslivetest.Config{})
	ros.Advertise("/odom", "nav_msgs/Odometry")
	ros.Advertise("/diagnostics", "diagnostic_msgs/DiagnosticArray")
	d.inBackground(func(ctx context.Context) {
		for ticks := time.Tick(parkedReadingPeriod); ctx.Err() == nil; <-ticks {
			now := time.Now().UnixNano()
			ros.Publish("/odom", ros.Odometry(now, "odom", "base_link", roslivetest.Pose{}, 0, 0))
			ros.Publish("/diagnostics", encodeDiagnostics(now, component, level))
		}
	})
	return ros.URL
}

// encodeDiagnostics returns a ROS 1 DiagnosticArray with one status. The stamp is in ns.
func encodeDiagnostics(stamp int64, component string, level byte) []byte {
	number := func(n int64) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }
	text := func(s string) []byte { return append(number(int64(len(s))), s...) }
	header := slices.Concat(number(0), number(stamp/1e9), number(stamp%1e9), text(""))
	values := slices.Concat(number(1), text("celsius"), text("90"))
	status := slices.Concat([]byte{level}, text(component), text("hot"), text("left"), values)
	return slices.Concat(header, number(1), status)
}
