package client

import (
	"slices"
	"strings"

	"callboard/player"
	"callboard/player/iface"
)

// mayJoystickDrive reports whether a server has a joystick and a base for it to drive.
func mayJoystickDrive(listed []player.Addr) bool {
	has := func(i player.Interface) bool {
		return slices.ContainsFunc(listed, func(a player.Addr) bool { return a.Interf == i })
	}
	return has(player.InterfaceJoystick) && has(player.InterfacePosition2D)
}

// mayAct reports whether a device could belong to a driver that acts when it is opened.
func (s *session) mayAct(a player.Addr) bool {
	switch {
	case !s.cfg.Passive:
		return false
	case a.Interf == player.InterfaceJoystick, a.Interf == player.InterfacePosition2D: // linuxjoystick provides both
		return s.setup.joystick
	}
	return a.Interf == player.InterfacePlanner
}

// actsWhenOpened reports whether starting a device's driver can power the motors. A
// planner whose driver is unknown may be wavefront.
func actsWhenOpened(d Device) bool {
	return d.Driver == "wavefront" || d.Driver == "linuxjoystick" || d.Driver == "" && d.Interf == player.InterfacePlanner
}

// watchDormant opens a dormant device as soon as its driver runs, because opening it
// then changes nothing. Real Player keeps a request until the driver is started, so an
// answer is the signal. Our own servers answer for a driver that is not running.
func (s *session) watchDormant(d *device) error {
	if !d.Dormant || d.byName {
		return nil
	}
	s.log.Info("device stays closed until it is needed, because its driver switches the motors on", "device", d.Addr.String(), "driver", d.Driver)
	if strings.HasSuffix(s.version, ours) {
		return nil
	}
	x := &exchange{id: id(d.Addr), subtype: iface.ReqGetIntprop, fn: func(answer) error {
		d.started = true
		s.mail.Store(true)
		return nil
	}}
	return s.ask(x, d.Addr, &iface.IntpropReq{Key: iface.CString(probeKey)})
}
