package simdriver

import (
	"slices"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// firstPort is the port in the addresses of the first robot. Nothing listens there, but
// the replay of a recording needs a distinct address for each device.
const firstPort = 6665

// Receiver takes the output of a Stepper. robot is an index into Stepper.Robots.
type Receiver interface {
	// Changed takes a device whose annotation has changed, before its next reading.
	Changed(robot int, d *player.Device)
	// Arrive takes a reading, which is valid during the call.
	Arrive(robot int, r player.Reading)
}

// Stepper drives a simulation from one goroutine, without a server. It produces the
// readings that a broker would get with each robot on its own port and all devices open.
type Stepper struct {
	simulation *Simulation
	ports      []*localPort
	world      *devices // simulation:0
	receiver   Receiver // nil before the first step
}

// NewStepper opens the devices of all robots, and labels them with a world name. Speed, Duration
// and Paused of cfg have no effect. Each avoider, planner and localizer of the plan, which may
// be nil, becomes a device of its robot, at the lowest free index.
func NewStepper(cfg Config, world string, plan *Plan) (*Stepper, error) {
	simulation, err := New(cfg)
	if err != nil {
		return nil, err
	}
	simulation.reportsResets = false
	s := &Stepper{simulation: simulation, world: simulation.World().(*devices)}
	for i, name := range simulation.names {
		list, err := simulation.devicesOf(name, 0, false)
		if err != nil {
			return nil, err
		}
		driver, err := simulation.Serve(s.withNavigation(list, i, plan))
		if err != nil {
			return nil, err
		}
		p := &localPort{stepper: s, robot: i, driver: driver.(*devices)}
		for _, info := range driver.Devices() {
			d := &player.Device{Addr: player.Addr{Robot: firstPort + uint32(i), Interf: info.Interf, Index: info.Index}, Robot: name, World: world, Driver: info.Driver}
			p.describe(d)
			p.devices = append(p.devices, d)
			if err := driver.Open(d.Addr); err != nil {
				return nil, err
			}
		}
		driver.Attach(p)
		s.ports = append(s.ports, p)
	}
	simulation.mail.drain()
	return s, nil
}

// Robots returns the names of the robots in file order.
func (s *Stepper) Robots() []string { return s.simulation.names }

// Devices returns the current devices of the robot with an index in Robots.
func (s *Stepper) Devices(robot int) []*player.Device { return slices.Clone(s.ports[robot].devices) }

// Step advances the world by one interval and passes its readings to r.
func (s *Stepper) Step(r Receiver) {
	s.receiver = r
	s.simulation.mail.drain() // devices of Serve that were opened or closed
	s.simulation.step()
}

// localPort is the server.Publisher of one robot of a Stepper.
type localPort struct {
	stepper *Stepper
	robot   int
	driver  *devices
	devices []*player.Device
}

// describe fills in a device's geometry and configuration.
func (p *localPort) describe(d *player.Device) {
	var requests []uint8
	switch d.Interf {
	case player.InterfacePosition2D:
		requests = []uint8{iface.ReqPosition2DGetGeom}
	case player.InterfaceRanger:
		requests = []uint8{iface.ReqRangerGetGeom, iface.ReqRangerGetConfig}
	}
	for _, subtype := range requests {
		p.driver.bindings[addressOf(d.Addr)].endpoint.handle(server.LocalRequest(d.Addr, subtype, func(_ player.Type, payload any) {
			iface.Learn(payload, &d.Geometry, &d.Config)
		}))
	}
}

func (p *localPort) find(dev player.Addr) int {
	return slices.IndexFunc(p.devices, func(d *player.Device) bool { return addressOf(d.Addr) == addressOf(dev) })
}

func (p *localPort) Opened(player.Addr) bool { return true }

func (p *localPort) Publish(dev player.Addr, subtype uint8, time float64, payload any) {
	p.stepper.receiver.Arrive(p.robot, player.Reading{Device: p.devices[p.find(dev)], Subtype: subtype, Time: time, Payload: payload})
}

func (p *localPort) PublishBody(player.Addr, uint8, float64, []byte) {
	panic("simdriver: endpoints must publish structs")
}

// Annotate is called by server.Annotate.
func (p *localPort) Annotate(dev player.Addr, a player.Annotation) {
	i := p.find(dev)
	if p.devices[i].Annotation == a {
		return
	}
	changed := *p.devices[i]
	changed.Annotation = a
	p.devices[i] = &changed
	if r := p.stepper.receiver; r != nil {
		r.Changed(p.robot, &changed)
	}
}
