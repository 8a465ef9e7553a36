package rig

import (
	"cmp"
	"context"
	"time"

	"callboard/internal/clock"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// Period is the time between two readings of a Robot's device.
const Period = 50 * time.Millisecond

// Devices implements server.Driver.
func (r *Robot) Devices() []server.DeviceInfo {
	driver := cmp.Or(r.Driver, "p2os")
	devices := []server.DeviceInfo{{Interf: player.InterfacePosition2D, Index: r.Index, Driver: driver}}
	for i := range uint16(r.Lasers) {
		devices = append(devices, server.DeviceInfo{Interf: player.InterfaceLaser, Index: r.Index + i, Driver: driver})
	}
	for i := range uint16(r.Bumpers) {
		devices = append(devices, server.DeviceInfo{Interf: player.InterfaceBumper, Index: r.Index + i, Driver: driver})
	}
	return devices
}

// Attach implements server.Driver.
func (r *Robot) Attach(p server.Publisher) { r.publisher = p }

// Open implements server.Driver.
func (r *Robot) Open(player.Addr) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.openedAt = time.Now()
	return nil
}

// Close implements server.Driver.
func (r *Robot) Close(player.Addr) {}

// Left notes a client that no longer has a device open.
func (r *Robot) Left(_ player.Addr, c server.Client) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.departed = append(r.departed, c)
}

// Handle obeys velocities, and refuses everything else.
func (r *Robot) Handle(c *server.Call) {
	velocity, ok := c.Payload.(*iface.Position2DCmdVel)
	if !ok {
		c.Nack(nil)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.x = r.position()
	r.placedAt = time.Now()
	r.commands = append(r.commands, Command{Speed: velocity.Vel.Px, From: c.Client(), At: r.placedAt})
}

// Run publishes readings until ctx ends.
func (r *Robot) Run(ctx context.Context) error {
	stamps := clock.New()
	lastScans := make([]float64, r.Lasers)
	for ticks := time.Tick(Period); ctx.Err() == nil; <-ticks {
		if r.sendsNothing() {
			continue
		}
		now := stamps.SecondsAt(time.Now())
		odometry, lag := r.sense()
		r.publisher.Publish(player.Addr{Interf: player.InterfacePosition2D, Index: r.Index}, iface.DataPosition2DState, now, &odometry)
		for i := range uint16(r.reportingBumpers()) {
			bumper := player.Addr{Interf: player.InterfaceBumper, Index: r.Index + i}
			r.publisher.Publish(bumper, iface.DataBumperState, now, &iface.BumperData{Bumpers: r.bumperSwitches()})
		}
		for i := range r.Lasers {
			stamp := now
			if i == r.Lasers-1 {
				stamp -= lag.Seconds()
			}
			if stamp <= lastScans[i] { // stamps that go back would be a step of the clock
				continue
			}
			lastScans[i] = stamp
			laser := player.Addr{Interf: player.InterfaceLaser, Index: r.Index + uint16(i)}
			scan := r.scanFrom(odometry.Pos.Px)
			if r.hasCover(i) {
				scan.Ranges = []float32{0.08, 0.08, 0.08}
			}
			r.publisher.Publish(laser, iface.DataLaserScan, stamp, scan)
		}
	}
	return nil
}

func (r *Robot) sense() (odometry iface.Position2DData, laserLag time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	odometry.Pos.Px = r.position()
	odometry.Vel.Pa = r.TurnRate
	if !r.OnTreadmill {
		odometry.Vel.Px = r.speed()
	}
	if r.isStalled {
		odometry.Stall = 1
	}
	return odometry, r.laserLag
}

// scanFrom returns three beams, of which the middle one can see the wall.
func (r *Robot) scanFrom(x float64) *iface.LaserData {
	const nearest, farthest = 0.1, 5.0 // m
	ahead := farthest
	if r.Wall != 0 {
		ahead = min(max(r.Wall-x, nearest), farthest)
	}
	return &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{farthest, float32(ahead), farthest}}
}
