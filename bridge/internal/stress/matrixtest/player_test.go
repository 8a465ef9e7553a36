package matrixtest

import (
	"sync/atomic"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// playerDriver serves a robot. Like a Pioneer, it stops when its last client leaves.
type playerDriver struct {
	*robot
	publisher atomic.Pointer[server.Publisher]
}

func servePlayer(r *robot, phase float64) {
	d := &playerDriver{robot: r}
	clock := func() float64 { return r.truth().seconds() }
	r.player = r.world.PlayerWith(server.Config{Drivers: []server.Driver{d}, Clock: clock})
	r.cable = r.player.Cable
	r.address = r.player.Address
	r.world.repeat(phase, period, d.report)
}

func (d *playerDriver) Devices() []server.DeviceInfo {
	devices := []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "p2os"}}
	for i := range uint16(d.truth().scanners) {
		devices = append(devices, server.DeviceInfo{Interf: player.InterfaceLaser, Index: i, Driver: "sicklms200"})
	}
	if d.world.input == battery {
		devices = append(devices, server.DeviceInfo{Interf: player.InterfacePower, Driver: "p2os"})
	}
	return devices
}

func (d *playerDriver) Attach(p server.Publisher) { d.publisher.Store(&p) }
func (d *playerDriver) Open(player.Addr) error    { return nil }

func (d *playerDriver) Close(device player.Addr) {
	if device.Interf == player.InterfacePosition2D {
		d.setSpeed(0)
	}
}

func (d *playerDriver) Handle(c *server.Call) {
	switch payload := c.Payload.(type) {
	case *iface.Position2DCmdVel:
		d.setSpeed(payload.Vel.Px)
		return
	case *iface.Position2DSetOdomReq:
		d.setOdometry(payload.Pose.Px)
		c.Ack(nil)
		return
	}
	isBase := c.Header.Addr.Interf == player.InterfacePosition2D
	isLaser := c.Header.Addr.Interf == player.InterfaceLaser
	switch request := c.Header.Subtype; {
	case isBase && request == iface.ReqPosition2DResetOdom:
		d.setOdometry(0)
		c.Ack(nil)
	case isBase && request == iface.ReqPosition2DMotorPower:
		c.Ack(nil)
	case isBase && request == iface.ReqPosition2DGetGeom:
		c.Ack(&iface.Position2DGeom{})
	case isLaser && request == iface.ReqLaserGetGeom:
		c.Ack(&iface.LaserGeom{})
	default:
		c.Nack(nil)
	}
}

func (d *playerDriver) report() {
	out := *d.publisher.Load()
	if s, ok := d.sense(odometry); ok {
		var data iface.Position2DData
		data.Pos.Px = s.travel - s.odometryZero
		data.Vel.Px = s.speed
		if s.isTriggered && d.world.input == odometry {
			data.Stall = 1
		}
		out.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, s.seconds(), &data)
	}
	now := d.truth()
	for i := range now.scanners - 1 {
		publishScan(out, i, now)
	}
	if s, ok := d.sense(scanner); ok && now.scanners > 0 {
		publishScan(out, now.scanners-1, s)
	}
	if s, ok := d.sense(battery); ok && d.world.input == battery {
		data := iface.PowerData{Valid: iface.PowerMaskPercent, Percent: 80}
		if s.isTriggered {
			data.Percent = 2
		}
		out.Publish(player.Addr{Interf: player.InterfacePower}, iface.DataPowerState, s.seconds(), &data)
	}
}

func publishScan(out server.Publisher, index int, s state) {
	scan := &iface.LaserData{MinAngle: -1.5, MaxAngle: 1.5, Resolution: 0.1, MaxRange: 8, Ranges: s.ranges()}
	out.Publish(player.Addr{Interf: player.InterfaceLaser, Index: uint16(index)}, iface.DataLaserScan, s.seconds(), scan)
}
