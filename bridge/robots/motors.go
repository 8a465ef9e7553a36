package robots

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/internal/guide"
	"callboard/bridge/internal/motion"
	"callboard/bridge/internal/sender"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// configured is the sender of the request that motor_power = true causes.
var configured = sender.Sender{ID: "motor_power"}

// wanderGuard is how often a held robot of the built-in simulator gets its stop again. With
// --wander, it would drive off 10 simulated seconds after its last command. Other robots get
// no repeats, because a velocity can switch their motors on.
const wanderGuard = 500 * time.Millisecond

func movable(i player.Interface) bool {
	_, body := guide.ZeroVelocity(i)
	return body != nil || i == player.InterfacePlanner
}

// local removes the host and port from an address.
func local(a player.Addr) player.Addr { return player.Addr{Interf: a.Interf, Index: a.Index} }

// base returns the address of the robot's base, or zero.
func (r *robot) base() player.Addr {
	r.mu.Lock()
	defer r.mu.Unlock()
	if base := player.Base(r.devices); base != nil {
		return local(base.Addr)
	}
	return player.Addr{}
}

// movesWithoutPosition2D reports whether the robot has only other devices that can move.
func (r *robot) movesWithoutPosition2D() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	served := r.served()
	return slices.ContainsFunc(served, func(d *player.Device) bool { return movable(d.Interf) }) &&
		!slices.ContainsFunc(served, func(d *player.Device) bool { return d.Interf == player.InterfacePosition2D })
}

// connectPilots reports a new connection with the server's devices to the pilots.
func (s *session) connectPilots(listed []player.Addr) {
	devices := map[*robot][]player.Addr{}
	for _, a := range listed {
		if !movable(a.Interf) {
			continue
		}
		r := s.stopperOf(a)
		devices[r] = append(devices[r], local(a))
	}
	var repeatStop time.Duration
	if s.client.Native() && s.simulated.Load() {
		repeatStop = wanderGuard
	}
	for _, r := range s.robots {
		if r.pilot.drive != nil {
			r.pilot.connectDrive()
			continue
		}
		r.pilot.opened(r.base())
		base, guides := r.base(), r.pilot.guides.Load().Addrs()
		r.pilot.update(func(m *motion.Machine) {
			m.Guides(base, guides)
			m.RepeatStop = repeatStop
			m.Connected(devices[r])
		})
	}
}

// opened reports that a device has been opened.
func (p *pilot) opened(a player.Addr) {
	if !movable(a.Interf) || p.drive != nil {
		return
	}
	if power := p.robot.session.server.Settings[p.robot.name].MotorPower; power != nil && *power && a == p.robot.base() {
		p.wantPower.Store(true)
	}
	base, guides := p.robot.base(), p.guides.Load().Addrs()
	p.update(func(m *motion.Machine) {
		m.Guides(base, guides)
		m.Opened(a)
	})
}

// drain waits until the drivers have handled the last commands. Player discards a
// driver's queue when its last client leaves, and a request is answered in queue order.
func (p *pilot) drain(ctx context.Context) {
	if p.drive != nil {
		return
	}
	for a := range p.driven {
		_ = guide.Drain(ctx, &link{pilot: p}, a) // the stop is confirmed, or still owed
	}
}

// wakeAll opens the robot's dormant devices. With the motors on, they have no further effect.
func (p *pilot) wakeAll(ctx context.Context) {
	s := p.robot.session
	listed, _ := s.client.Devices() // none, if the connection has ended
	for _, a := range listed {
		if s.robotOf(a) != p.robot || !s.isDormant(a) {
			continue
		}
		if err := (&link{pilot: p}).Wake(ctx, a); err != nil {
			s.owner.log.Warn("could not open a device", "robot", p.robot.name, "device", a.String(), "error", err)
		}
	}
}

// powerOn enables the motors as configured, unless a client has switched them off.
func (p *pilot) powerOn(ctx context.Context) {
	const attempts = 3
	var err error
	for range attempts {
		if p.motorsOff.Load() {
			return
		}
		if _, err = p.do(sender.With(ctx, configured), protocol.Command{Robot: p.robot.name, Name: "motor_power", Args: []any{true}}); err == nil {
			p.wakeAll(ctx)
			return
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return
		}
	}
	p.robot.session.owner.log.Warn("could not enable the motors", "robot", p.robot.name, "error", err)
}
