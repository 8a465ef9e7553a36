// Package plannertest is a robot with drivers that behave as Player's vfh and wavefront
// do, including their faults. See bridge/drive/planners/DESIGN.md for the list.
package plannertest

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// Version is the banner of a real Player server, which the robot's server must present.
const Version = "3.1.1"

const (
	tick  = 10 * time.Millisecond
	cycle = 10  // ticks between readings, and between wavefront's cycles
	speed = 0.5 // m/s
	room  = 10  // m; wavefront finds no path to a goal beyond this in x or y
)

// The robot's devices.
var (
	Base    = player.Addr{Interf: player.InterfacePosition2D}
	Avoider = player.Addr{Interf: player.InterfacePosition2D, Index: 1}
	Planner = player.Addr{Interf: player.InterfacePlanner}
)

// Robot is a base that keeps its last velocity, with vfh on top. The base is holonomic
// and never turns. Robot is a server.Driver.
type Robot struct {
	Wavefront bool // the planner is wavefront's, driving vfh; otherwise it is vfh's own
	NoAvoider bool // vfh has no position2d device

	Hung atomic.Bool // vfh does nothing, as after a failed restart of its thread

	pub server.Publisher

	mu        sync.Mutex
	state     State
	open      map[player.Addr]bool
	vfh       vfh
	wavefront wavefront
	ticks     int
}

// State is what an observer can see of the robot.
type State struct {
	Pose, Velocity iface.Pose2D
	Powered        bool // the motors were switched on
	Disabled       bool // wavefront
}

// Moving reports whether the base has a velocity.
func (s State) Moving() bool { return s.Velocity != iface.Pose2D{} }

// State returns the robot's present state.
func (r *Robot) State() State {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.state
	s.Disabled = r.wavefront.runs && !r.wavefront.enabled
	return s
}

// Devices implements server.Driver.
func (r *Robot) Devices() []server.DeviceInfo {
	all := []server.DeviceInfo{{Interf: Base.Interf, Driver: "base"}, {Interf: Planner.Interf, Driver: "vfh"}}
	if r.Wavefront {
		all[1].Driver = "wavefront"
	}
	if !r.NoAvoider {
		all = append(all, server.DeviceInfo{Interf: Avoider.Interf, Index: Avoider.Index, Driver: "vfh"})
	}
	return all
}

// Attach implements server.Driver.
func (r *Robot) Attach(pub server.Publisher) { r.pub, r.open = pub, map[player.Addr]bool{} }

// Open implements server.Driver.
func (r *Robot) Open(a player.Addr) error {
	r.setOpen(a, true)
	return nil
}

// Close implements server.Driver.
func (r *Robot) Close(a player.Addr) { r.setOpen(a, false) }

func (r *Robot) setOpen(a player.Addr, open bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open[player.Addr{Interf: a.Interf, Index: a.Index}] = open
	if runs := r.Wavefront && r.open[Planner]; runs != r.wavefront.runs {
		r.wavefront = wavefront{queue: r.wavefront.queue, runs: runs, enabled: true, stopped: true, next: -1}
		r.state.Powered = r.state.Powered || runs
	}
	if !r.open[Planner] && !r.open[Avoider] {
		r.vfh = vfh{queue: r.vfh.queue} // its last stop is lost with the base's queue
	}
}

// message is a call from a client, or a command from another driver.
type message struct {
	to      player.Addr
	payload any
	call    *server.Call // of a request
}

// queue is a driver's inbox, in which a command replaces an older one of its kind.
type queue []message

func (q *queue) push(m message) {
	*q = append(slices.DeleteFunc(*q, func(o message) bool {
		return m.call == nil && o.call == nil && o.to == m.to && isVelocity(o) == isVelocity(m)
	}), m)
}

func isVelocity(m message) bool {
	_, is := m.payload.(*iface.Position2DCmdVel)
	return is
}

func (q *queue) take() []message {
	all := *q
	*q = nil
	return all
}

func (m message) refuse() {
	if m.call != nil {
		m.call.Nack(nil)
	}
}

// Handle implements server.Driver. A driver that is not running keeps its messages.
func (r *Robot) Handle(c *server.Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := message{to: player.Addr{Interf: c.Header.Interf, Index: c.Header.Index}, payload: c.Payload}
	if c.Header.Type == player.Request {
		m.call = c
	}
	switch {
	case m.to == Base:
		r.base(m)
	case m.to == Planner && r.Wavefront:
		r.wavefront.queue.push(m)
	default:
		r.vfh.queue.push(m)
	}
}

func (r *Robot) base(m message) {
	switch p := m.payload.(type) {
	case *iface.Position2DCmdVel:
		r.state.Velocity = p.Vel
	case *iface.Position2DPowerConfig:
		r.state.Powered = p.State != 0
		m.call.Ack(nil)
	case *iface.Position2DGeom:
		m.call.Ack(&iface.Position2DGeom{})
	default:
		m.refuse()
	}
}

// Run implements server.Runner.
func (r *Robot) Run(ctx context.Context) error {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			r.step()
		case <-ctx.Done():
			return nil
		}
	}
}

func (r *Robot) step() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ticks++
	r.state.Pose.Px += r.state.Velocity.Px * tick.Seconds()
	r.state.Pose.Py += r.state.Velocity.Py * tick.Seconds()
	if (r.open[Planner] || r.open[Avoider]) && !r.Hung.Load() {
		r.stepVFH()
	}
	if r.wavefront.runs {
		r.stepWavefront()
	}
	if r.ticks%cycle != 0 {
		return
	}
	odometry := &iface.Position2DData{Pos: r.state.Pose, Vel: r.state.Velocity}
	if r.publish(Base, odometry); r.Hung.Load() {
		return
	}
	if !r.NoAvoider {
		r.publish(Avoider, odometry)
	}
	if !r.Wavefront {
		r.publish(Planner, &iface.PlannerData{Valid: flag(r.vfh.valid), Done: flag(!r.vfh.pending), Pos: r.state.Pose, Goal: r.vfh.goal})
	}
}

func (r *Robot) publish(a player.Addr, payload any) {
	r.pub.Publish(a, 1, float64(r.ticks)*tick.Seconds(), payload) // both interfaces number their state 1
}

func flag(set bool) uint8 {
	if set {
		return 1
	}
	return 0
}

func distance(a, b iface.Pose2D) float64 { return math.Hypot(a.Px-b.Px, a.Py-b.Py) }
