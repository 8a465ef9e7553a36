package pilot

import (
	"slices"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/planners"
	"callboard/bridge/robots/layout"
	"callboard/internal/wake"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// wanderGuard is how often a held robot of the built-in simulator gets its stop again. With
// --wander, it would drive off 10 simulated seconds after its last command. Other robots get
// no repeats, because a velocity can switch their motors on.
const wanderGuard = 500 * time.Millisecond

// ForgetGuides begins a connection. NoteDevice and Connected follow.
func (p *Pilot) ForgetGuides() { p.guides.Store(&planners.Set{Outcomes: p.server.Outcomes}) }

// NoteDevice adds a device to the robot's guides if it is one, and reports whether it is.
func (p *Pilot) NoteDevice(d client.Device) bool {
	is := planners.Is(d.Addr, d.Driver)
	if is {
		p.guides.Load().Add(layout.Bare(d.Addr), d.Driver, d.Dormant)
	}
	return is
}

// Connected reports a new connection, with the devices that the pilot stops. A read-only
// Drive stays disconnected, so it sends no stop and confirms none.
func (p *Pilot) Connected(devices []player.Addr, simulated bool) {
	p.mu.Lock()
	p.movable = devices
	p.mu.Unlock()
	if p.drive != nil {
		if !p.drive.ReadOnly() {
			p.update(func(m *motion.Machine) { m.Connected([]player.Addr{driveDevice}) })
		}
		return
	}
	var repeatStop time.Duration
	if simulated && p.server.Connection.Native() {
		repeatStop = wanderGuard
	}
	base := p.base()
	p.clock.restart(simulated)
	p.Opened(base)
	guides := p.guides.Load().Addrs()
	p.update(func(m *motion.Machine) {
		m.Guides(base, guides)
		m.RepeatStop = repeatStop
		m.Connected(devices)
	})
}

// Disconnected reports the end of the connection.
func (p *Pilot) Disconnected() {
	p.armClocks.reset() // the robot may return with another clock
	p.update((*motion.Machine).Disconnected)
}

// Opened reports that a device has been opened.
func (p *Pilot) Opened(a player.Addr) {
	if !layout.Movable(a.Interf) || p.drive != nil {
		return
	}
	base := p.base()
	p.clock.setBase(player.Base(p.robot.Devices()))
	if power := p.config.Settings.MotorPower; power != nil && *power && a == base {
		p.wantPower.Store(true)
	}
	guides := p.guides.Load().Addrs()
	p.update(func(m *motion.Machine) {
		m.Guides(base, guides)
		m.Opened(a)
	})
}

// Rested reports that a device has come to rest.
func (p *Pilot) Rested(a player.Addr) { p.update(func(m *motion.Machine) { m.Rested(layout.Bare(a)) }) }

// ObserveGuide takes a guide's reading, as its driver sent it.
func (p *Pilot) ObserveGuide(a player.Addr, payload any) {
	p.guides.Load().Observe(layout.Bare(a), payload)
}

// ObservePosition takes a position2d reading, and warns if the device does not move as commanded.
func (p *Pilot) ObservePosition(h player.Header, state *iface.Position2DData) {
	p.clock.observe(h)
	if p.isCounting.Load() {
		wake.Signal(p.wake)
	}
	p.sideways.observe(state)
	if hint := p.watch.observe(h, state); hint != "" {
		p.config.RobotLog.Warn("robot is commanded but does not move", "robot", p.name, "hint", hint)
	}
}

// HasDrive reports whether the robot is a ROS robot.
func (p *Pilot) HasDrive() bool { return p.drive != nil }

// LastStopsTime returns how long Run may need after End.
func (p *Pilot) LastStopsTime() time.Duration {
	switch {
	case p.drive != nil:
		return motion.RestTime
	case len(p.guides.Load().Addrs()) > 0:
		return parkingTime
	}
	return stopTime
}

// base returns the address of the robot's base, or zero.
func (p *Pilot) base() player.Addr {
	if base := player.Base(p.robot.Devices()); base != nil {
		return layout.Bare(base.Addr)
	}
	return player.Addr{}
}

// served returns the robot's devices that its Player server has.
func (p *Pilot) served() []*player.Device {
	return slices.DeleteFunc(slices.Clone(p.robot.Devices()), func(d *player.Device) bool { return d.Annotation.Published })
}

// movesWithoutPosition2D reports whether the robot has only other devices that can move.
func (p *Pilot) movesWithoutPosition2D() bool {
	served := p.served()
	return slices.ContainsFunc(served, func(d *player.Device) bool { return layout.Movable(d.Interf) || isArm(d.Interf) }) &&
		!slices.ContainsFunc(served, func(d *player.Device) bool { return d.Interf == player.InterfacePosition2D })
}
