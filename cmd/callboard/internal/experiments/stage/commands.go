package stage

import (
	"fmt"

	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// command is a Player command for a device.
type command struct {
	device  *device
	subtype uint8
	body    any
}

// Handle passes a Player command or request to a device of the robot with an index in Robots, or to
// the simulation. It returns the decoded answer, and false if the message is refused.
func (w *World) Handle(robot int, h player.Header, body any) (answer any, ok bool) {
	if h.Interf == player.InterfaceSimulation {
		return w.apply(w.simulation, h, body)
	}
	for _, d := range w.robots[robot] {
		if bare(d.alias) == bare(h.Addr) {
			return w.apply(d, h, body)
		}
	}
	return w.apply(w.robots[robot][0].connection.byAddr[bare(h.Addr)], h, body)
}

func (w *World) apply(d *device, h player.Header, body any) (answer any, ok bool) {
	switch {
	case d == nil:
		return nil, false
	case h.Type != player.Command:
		return w.request(d, h.Subtype, body)
	case d.addr.Interf == player.InterfaceSimulation: // pause and reset, which Stage ignores
		return nil, false
	case !w.hasBegun:
		w.waiting = append(w.waiting, command{d, h.Subtype, body})
		return nil, true
	}
	return nil, w.send(command{d, h.Subtype, body})
}

// send ends the run if the command is lost.
func (w *World) send(c command) bool {
	err := c.device.connection.client().Send(w.ctx, bare(c.device.addr), c.subtype, c.body)
	if err != nil {
		w.inbox.fail(fmt.Errorf("the connection to Player failed: %w", err))
	}
	return err == nil
}

func (w *World) request(d *device, subtype uint8, body any) (answer any, ok bool) {
	if answer, ok := knownAnswer(d, subtype); ok {
		return answer, true
	}
	answer = &iface.Raw{}
	if known, ok := iface.Lookup(d.addr.Interf, player.Ack, subtype); ok {
		answer = known.New()
	}
	var raw iface.Raw
	if err := d.connection.client().Request(w.ctx, bare(d.addr), subtype, body, &raw); err != nil {
		return nil, false
	}
	w.noteMove(d, subtype, body)
	if len(raw.Body) == 0 || answer == nil {
		return nil, true
	}
	if err := iface.Decode(raw.Body, answer); err != nil {
		return nil, false
	}
	if pose, ok := answer.(*iface.SimulationPose3DReq); ok {
		pose.Simtime = w.runMicroseconds(pose.Simtime)
	}
	return answer, true
}

// runMicroseconds converts a time in µs from Stage's clock to the run's.
func (w *World) runMicroseconds(stage float64) float64 {
	if !w.hasBegun {
		return 0
	}
	return stage - float64(w.origin.Microseconds())
}

// knownAnswer answers the requests with which most programs start. Stage takes up to a step
// for each, and the programs of a large fleet would time out in the queue.
func knownAnswer(d *device, subtype uint8) (answer any, ok bool) {
	described := d.described.Load()
	if !d.isSimulated || described == nil {
		return nil, false
	}
	if d.addr.Interf == player.InterfacePosition2D && subtype == iface.ReqPosition2DMotorPower { // Stage ignores it
		return nil, true
	}
	for _, known := range iface.Answers(d.addr.Interf, described.Geometry, described.Config) {
		if known.Subtype == subtype {
			return known.Payload, true
		}
	}
	return nil, false
}

// noteMove has a robot's true pose read again after a request that has set it, or its odometry.
// A placement also ends a stall.
func (w *World) noteMove(d *device, subtype uint8, body any) {
	var model string
	switch request := body.(type) {
	case *iface.SimulationPose2DReq:
		if subtype == iface.ReqSimulationSetPose2D {
			model = iface.GoString(request.Name)
		}
	case *iface.SimulationPose3DReq:
		if subtype == iface.ReqSimulationSetPose3D {
			model = iface.GoString(request.Name)
		}
	}
	setsOdometry := subtype == iface.ReqPosition2DSetOdom || subtype == iface.ReqPosition2DResetOdom
	for i, devices := range w.robots {
		base := devices[0]
		isPlaced := model != "" && base.model == model
		if isPlaced {
			base.connection.annotator.Placed(w.names[i])
		}
		if isPlaced || base == d && setsOdometry {
			base.connection.annotator.Moved(w.names[i])
		}
	}
}

// Ports returns the ports of the configuration, for Player programs.
func (w *World) Ports() (all []lockstep.Port) {
	for _, c := range w.connections {
		port := lockstep.Port{Number: c.port, Driver: portDriver{c}}
		port.Apply = func(h player.Header, body any) (any, bool) { return w.apply(c.byAddr[bare(h.Addr)], h, body) }
		for _, d := range c.devices {
			isBase := d.robot >= 0 && w.robots[d.robot][0] == d
			port.Devices = append(port.Devices, lockstep.PortDevice{Addr: bare(d.addr), Alias: bare(d.alias), Driver: d.driver, Robot: d.robot, IsBase: isBase})
		}
		all = append(all, port)
	}
	return all
}

// portDriver is the server.Driver that shows a connection's devices to Player programs.
type portDriver struct{ connection *connection }

func (p portDriver) Devices() (all []server.DeviceInfo) {
	for _, d := range p.connection.devices {
		all = append(all, server.DeviceInfo{Interf: d.addr.Interf, Index: d.addr.Index, Driver: d.driver})
	}
	return all
}

func (p portDriver) Attach(publisher server.Publisher) {
	p.connection.world.publishers[p.connection] = publisher
}

// Open opens a device that the connection has not opened by itself.
func (p portDriver) Open(a player.Addr) error {
	c := p.connection
	isOpen := c.byAddr[bare(a)].described.Load() != nil && !c.byAddr[bare(a)].isDormant.Load()
	if isOpen || a.Interf == player.InterfaceSimulation {
		return nil
	}
	return c.client().Open(c.world.ctx, bare(a))
}

// Close leaves the device open, because closing one can silence others in Stage.
func (p portDriver) Close(player.Addr) {}

// Handle is not called: the messages go to lockstep.Port.Apply.
func (p portDriver) Handle(c *server.Call) { c.Nack(nil) }

// Handles refuses CAPABILITIES, as most of Player's drivers do. Asking would crash the server.
func (p portDriver) Handles(player.Addr, player.Type, uint8) bool { return false }
