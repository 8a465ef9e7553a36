package robots

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/internal/motion"
	"callboard/bridge/internal/sender"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// configured is the sender of the request that motor_power = true causes.
var configured = sender.Sender{ID: "motor_power"}

// zeroVelocity returns the command that stops a position device, or a nil body.
func zeroVelocity(i player.Interface) (subtype uint8, body any) {
	switch i {
	case player.InterfacePosition1D:
		return iface.CmdPosition1DVel, &iface.Position1DCmdVel{State: 1}
	case player.InterfacePosition2D:
		return iface.CmdPosition2DVel, &iface.Position2DCmdVel{State: 1}
	case player.InterfacePosition3D:
		return iface.CmdPosition3DSetVel, &iface.Position3DCmdVel{State: 1}
	}
	return 0, nil
}

func movable(i player.Interface) bool {
	_, body := zeroVelocity(i)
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

// connectPilots reports a new connection with the server's devices to the pilots.
func (s *session) connectPilots(listed []player.Addr) {
	devices := map[*robot][]player.Addr{}
	for _, a := range listed {
		if !movable(a.Interf) {
			continue
		}
		r := s.robotOf(a)
		if r == nil && len(s.robots) == 1 && (len(s.robots[0].patterns) == 0 || slices.Contains(s.robots[0].patterns, "*")) {
			r = s.robots[0] // the gateway also serves devices that conditions cannot use
		}
		devices[r] = append(devices[r], local(a))
	}
	for _, r := range s.robots {
		r.pilot.opened(r.base())
		r.pilot.update(func(m *motion.Machine) { m.Connected(devices[r]) })
	}
}

// opened reports that a device has been opened.
func (p *pilot) opened(a player.Addr) {
	if !movable(a.Interf) {
		return
	}
	if power := p.robot.session.server.Settings[p.robot.name].MotorPower; power != nil && *power && a == p.robot.base() {
		p.wantPower.Store(true)
	}
	p.update(func(m *motion.Machine) { m.Opened(a) })
}

// drain waits until the drivers have handled the last commands. Player discards a
// driver's queue when its last client leaves, and a request is answered in queue order.
func (p *pilot) drain(ctx context.Context) {
	geometry := map[player.Interface]uint8{
		player.InterfacePosition1D: iface.ReqPosition1DGetGeom,
		player.InterfacePosition2D: iface.ReqPosition2DGetGeom,
		player.InterfacePosition3D: iface.ReqPosition3DGetGeom,
	}
	for a := range p.driven {
		if subtype, ok := geometry[a.Interf]; ok && p.fence(ctx) == nil {
			_ = p.robot.session.client.Request(ctx, a, subtype, nil, nil) // a refusal serves as well
		}
	}
}

// powerOn enables the motors as configured, unless a client has switched them off.
func (p *pilot) powerOn(ctx context.Context) {
	const attempts = 3
	known, args, err := lookup(protocol.Command{Name: "motor_power", Args: []any{true}})
	for range attempts {
		if p.motorsOff.Load() {
			return
		}
		if _, err = p.do(sender.With(ctx, configured), known, args, nil, 0); err == nil {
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
