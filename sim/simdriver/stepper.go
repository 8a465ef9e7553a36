package simdriver

import (
	"fmt"
	"slices"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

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
	byName     map[string]*localPort
	receiver   Receiver // nil before the first step
}

// NewStepper opens the devices of all robots, and labels them with a world name.
// Speed, Duration and Paused of cfg have no effect.
func NewStepper(cfg Config, world string) (*Stepper, error) {
	simulation, err := New(cfg)
	if err != nil {
		return nil, err
	}
	s := &Stepper{simulation: simulation, byName: map[string]*localPort{}}
	for i, name := range simulation.names {
		driver, err := simulation.driver(name, 0, false)
		if err != nil {
			return nil, err
		}
		p := &localPort{stepper: s, robot: i, driver: driver.(*devices)}
		for _, info := range driver.Devices() {
			d := &player.Device{Addr: player.Addr{Interf: info.Interf, Index: info.Index}, Robot: name, World: world, Driver: info.Driver}
			p.describe(d)
			p.devices = append(p.devices, d)
			if err := driver.Open(d.Addr); err != nil {
				return nil, err
			}
		}
		driver.Attach(p)
		s.ports, s.byName[name] = append(s.ports, p), p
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
	s.simulation.step()
}

// Command applies a Player command. payload points to its struct in package iface.
// Like a server, the Stepper ignores commands that the device does not support.
func (s *Stepper) Command(robot string, dev player.Addr, subtype uint8, payload any) error {
	p := s.byName[robot]
	if p == nil || p.find(dev) < 0 {
		return fmt.Errorf("simdriver: no device %s on robot %q", dev, robot)
	}
	if p.driver.Handles(dev, player.Command, subtype) {
		h := player.Header{Addr: dev, Type: player.Command, Subtype: subtype}
		p.driver.bindings[addressOf(dev)].endpoint.handle(&server.Call{Header: h, Payload: payload})
	}
	return nil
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
