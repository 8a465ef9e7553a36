package simdriver

import (
	"slices"

	"callboard/player"
	"callboard/player/server"
)

// PortOf returns the devices that Player programs find on the port of the robot with an
// index in Robots, if there is no Player configuration.
func (s *Stepper) PortOf(robot int) ([]Device, error) {
	list, err := s.simulation.devicesOf(s.Robots()[robot], 0, s.simulation.each(true) < player.MaxDevices)
	return append(list, Device{Interf: player.InterfaceSimulation}), err
}

// Serve returns a driver of further devices, which publishes during Step. Pass its commands
// and requests to Apply instead of Handle.
func (s *Stepper) Serve(list []Device) (server.Driver, error) { return s.simulation.Serve(list) }

// RobotOf returns the index in Robots of the robot that carries a device, or -1. base
// reports whether the device is that robot's own position2d.
func (s *Stepper) RobotOf(d Device) (robot int, base bool) {
	for m := d.Model; m != nil; m = m.Parent {
		if i := slices.IndexFunc(s.Robots(), func(name string) bool { return s.simulation.robots[name].Spec() == m }); i >= 0 {
			return i, m == d.Model && d.Interf == player.InterfacePosition2D && (d.Driver == "" || d.Driver == driverName)
		}
	}
	return -1, false
}

// withNavigation appends the navigation devices that a plan has for a robot.
func (s *Stepper) withNavigation(list []Device, robot int, plan *Plan) []Device {
	if plan == nil {
		return list
	}
	for _, port := range plan.Ports {
		for _, d := range port.Devices {
			guides := d.standIn != nil && d.standIn.output.Model != nil
			if of, _ := s.RobotOf(d); of != robot || !guides && d.Interf != player.InterfaceLocalize {
				continue
			}
			for d.Index = 0; slices.ContainsFunc(list, func(o Device) bool { return o.Interf == d.Interf && o.Index == d.Index }); {
				d.Index++
			}
			list = append(list, d)
		}
	}
	return list
}

// Apply is Handle for a driver from Serve.
func (s *Stepper) Apply(d server.Driver, h player.Header, payload any) (answer any, ok bool) {
	if h.Interf == player.InterfaceSimulation && paces(h, payload) || !d.(server.Capable).Handles(h.Addr, h.Type, h.Subtype) {
		return nil, false
	}
	c := server.LocalRequest(h.Addr, h.Subtype, func(t player.Type, reply any) { answer, ok = reply, t == player.Ack })
	c.Header.Type, c.Payload = h.Type, payload
	d.Handle(c)
	s.simulation.mail.drain()
	return answer, ok || h.Type == player.Command
}

// Clock returns the simulated time in s.
func (s *Stepper) Clock() float64 { return s.simulation.Clock() }
