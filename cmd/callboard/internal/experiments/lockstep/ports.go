package lockstep

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// Port is a Player port of the simulator.
type Port struct {
	Number  int           // orders the ports, and gives their distances
	Driver  server.Driver // opens and publishes the devices; it must be server.Capable
	Devices []PortDevice
	Beside  []server.Driver // on this port only
	// Apply is Stepper.Handle for a device of this port.
	Apply func(h player.Header, body any) (answer any, ok bool)
}

// PortDevice is a device of a Port.
type PortDevice struct {
	Addr   player.Addr // its interface and index
	Alias  player.Addr // that rules and recordings know it by; default: its address at the motion owner, or else Addr
	Driver string
	Robot  int  // an index in Stepper.Robots, or -1
	IsBase bool // it is that robot's own position2d
}

// port is the server.Driver of a Player port. It puts the motion owner between the programs
// and the simulator's driver.
type port struct {
	server.Driver
	run     *Programs
	handle  func(h player.Header, body any) (answer any, ok bool) // Port.Apply
	beside  []server.Driver
	server  *server.Server
	number  int // as planned
	devices map[player.Addr]*device
	robots  []portRobot
}

// portRobot is a robot that has a position2d on a port, and the lowest index of those.
type portRobot struct{ robot, index int }

// device is a device of a port.
type device struct {
	port  *port
	addr  player.Addr
	alias player.Addr // PortDevice.Alias
	robot int         // an index in Stepper.Robots, or -1
	model string      // the robot's name, or else its own
	owned player.Addr // its address at the robot's motion owner; zero: it has none
}

func bare(a player.Addr) player.Addr { return player.Addr{Interf: a.Interf, Index: a.Index} }

func portOf(l net.Listener) int { return l.Addr().(*net.TCPAddr).Port }

// openPorts listens on the ports, those with robots first, and assigns each to a program.
func (p *Programs) openPorts() error {
	ports := p.newPorts()
	sorting.SortFunc(ports, func(a, b *port) int { return cmp.Or(min(len(b.robots), 1)-min(len(a.robots), 1), a.number-b.number) })
	if p.config.EachRobot && len(ports[0].robots) == 0 {
		return errors.New("--each-robot: the Player configuration serves no position2d")
	}
	started := map[int]bool{}
	for _, port := range ports {
		number := 0
		if p.config.Port != 0 {
			if number = p.config.Port + port.number - ports[0].number; number < 1 || number > 65535 {
				return fmt.Errorf("--player-port %d: another port of the world would be %d; expected 1 to 65535", p.config.Port, number)
			}
		}
		copies := slices.DeleteFunc(slices.Clone(port.robots), func(r portRobot) bool { return !p.config.EachRobot || started[r.robot] })
		for i := range max(len(copies), 1) {
			listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(number)))
			if err != nil {
				return fmt.Errorf("listening for the Player program: %w", err)
			}
			p.listeners, number = append(p.listeners, listener), 0 // a port tells which copy has connected
			g := &program{index: len(p.programs), name: "the Player program", env: []string{fmt.Sprint("CALLBOARD_PLAYER_PORT=", portOf(listener))}}
			if len(copies) > 0 {
				name := p.config.Stepper.Robots()[copies[i].robot]
				started[copies[i].robot] = true
				g.name += " of " + name
				g.env = append(g.env, "CALLBOARD_ROBOT="+name, fmt.Sprint("CALLBOARD_PLAYER_INDEX=", copies[i].index))
			}
			if len(copies) > 0 || len(p.programs) == 0 {
				p.programs = append(p.programs, g)
			} else {
				g = p.programs[0]
			}
			if g.ports++; port.server == nil {
				drivers := slices.Concat([]server.Driver{port}, port.beside, p.config.Beside)
				if port.server, err = server.New(server.Config{Listener: listener, Drivers: drivers, Clock: p.now, Layouts: p.config.Layouts}); err != nil {
					return err
				}
			}
			p.running.Go(func() { p.accept(listener, port, g) })
		}
	}
	return nil
}

// newPorts makes the drivers of the ports, and a motion owner for each robot.
func (p *Programs) newPorts() (ports []*port) {
	stepper := p.config.Stepper
	owned := make([][]*player.Device, len(stepper.Robots())) // by robot; the base is first
	routes := make([]map[player.Addr]*device, len(owned))
	for i := range owned {
		owned[i] = stepper.Devices(i)[:1]
		routes[i] = map[player.Addr]*device{}
	}
	for _, plan := range p.config.Ports {
		port := &port{Driver: plan.Driver, run: p, handle: plan.Apply, beside: plan.Beside, number: plan.Number, devices: map[player.Addr]*device{}}
		for _, served := range plan.Devices {
			robot := served.Robot
			d := &device{port: port, addr: served.Addr, alias: served.Alias, robot: robot}
			if port.devices[d.addr] = d; robot < 0 {
				d.model = d.addr.String()
				continue
			}
			if d.model = stepper.Robots()[robot]; !robots.Movable(d.addr.Interf) {
				continue
			}
			if served.IsBase {
				d.owned = bare(owned[robot][0].Addr)
			} else {
				d.owned.Interf = d.addr.Interf
				for slices.ContainsFunc(owned[robot], func(o *player.Device) bool { return bare(o.Addr) == d.owned }) {
					d.owned.Index++
				}
				owned[robot] = append(owned[robot], &player.Device{Addr: d.owned, Driver: served.Driver})
				routes[robot][d.owned] = d
			}
			if d.addr.Interf == player.InterfacePosition2D && !slices.ContainsFunc(port.robots, func(r portRobot) bool { return r.robot == robot }) {
				port.robots = append(port.robots, portRobot{robot, int(d.addr.Index)})
			}
		}
		ports = append(ports, port)
	}
	for i, name := range stepper.Robots() {
		var settings config.Robot
		if p.config.Settings != nil {
			settings = p.config.Settings(name)
		}
		p.motion.Add(name, settings, owned[i], func(h player.Header, body any) (any, bool) {
			if d := routes[i][bare(h.Addr)]; d != nil {
				return d.apply(h, body)
			}
			return p.config.handle(i, h, body)
		})
	}
	return ports
}

// apply passes a message to the simulator.
func (d *device) apply(h player.Header, body any) (answer any, ok bool) {
	c := &d.port.run.config
	h.Addr = d.addr
	answer, ok = d.port.handle(h, body)
	if ok && h.Type == player.Command && c.Sent != nil && d.robot >= 0 {
		h.Addr = cmp.Or(d.alias, d.owned, d.addr)
		c.Sent(d.robot, h, body)
	}
	return answer, ok
}

// forward carries out a connection's message, and counts a refusal.
func (d *device) forward(l *link, h player.Header, body any) (answer any, ok bool) {
	reason := "the simulator refused it"
	if h.Addr = d.owned; d.owned == (player.Addr{}) {
		answer, ok = d.apply(h, body)
	} else {
		var err error
		if answer, err = l.motion.Forward(l.id, d.model, h, body); err != nil {
			reason = err.Error()
		}
		ok = err == nil
	}
	if h.Addr = d.addr; !ok {
		l.refusals.add(protocol.Failed, fmt.Sprintf("%s of %s: %s", h, d.model, reason))
	}
	return answer, ok
}

// Handles implements server.Capable.
func (p *port) Handles(a player.Addr, t player.Type, subtype uint8) bool {
	return p.Driver.(server.Capable).Handles(a, t, subtype)
}

// Handle holds a command for the step. It answers a request at once, after the commands
// that the same connection sent before it.
func (p *port) Handle(c *server.Call) {
	l, d := p.run.current, p.devices[bare(c.Header.Addr)]
	if c.Header.Type == player.Command {
		l.hold(d.model, func() { d.forward(l, c.Header, c.Payload) })
		return
	}
	l.apply(false)
	model, changes := d.concerns(c)
	l.used(l, model, changes)
	if answer, ok := d.forward(l, c.Header, c.Payload); ok {
		c.Ack(answer)
	} else {
		c.Nack(nil)
	}
}

// concerns returns the model that a request is about, and whether the request changes it.
func (d *device) concerns(c *server.Call) (model string, changes bool) {
	switch req := c.Payload.(type) {
	case *iface.SimulationPose2DReq:
		model = iface.GoString(req.Name)
	case *iface.SimulationPose3DReq:
		model = iface.GoString(req.Name)
	case *iface.SimulationPropertyReq:
		model = iface.GoString(req.Name)
	}
	known, ok := iface.Lookup(c.Header.Interf, c.Header.Type, c.Header.Subtype)
	return cmp.Or(model, d.model), ok && (strings.Contains(known.Name, "SET_") || known.Name == "ENABLE")
}

// Left implements server.Leaver: a program's motion ends when it closes the device.
func (p *port) Left(a player.Addr, _ server.Client) {
	if l, d := p.run.current, p.devices[bare(a)]; d != nil && d.owned != (player.Addr{}) {
		l.hold("", func() { l.motion.Release(l.id, d.model, d.owned) })
	}
}

// Disconnected implements server.Disconnecter, for motions of devices that were never opened.
func (p *port) Disconnected(_ server.Client) {
	l := p.run.current
	for _, name := range p.run.config.Stepper.Robots() {
		l.held = append(l.held, held{apply: func() { l.motion.Release(l.id, name) }})
	}
}
