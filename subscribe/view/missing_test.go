package view

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/input"
)

// A reload replaces a robot's state, but the robot has only reconnected.
func TestSuccessorRemembersFaults(t *testing.T) {
	base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
	bumper := &player.Device{Addr: player.Addr{Interf: player.InterfaceBumper}}
	frozen := player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: 100, Payload: &iface.Position2DData{}}
	connect := func(r *Robot, arrival float64, devices ...*player.Device) {
		r.Inputs().Live = true
		r.Inputs().Server = input.RealServer
		r.Up(devices)
		r.SetArrival(arrival)
		r.Arrive(frozen)
	}
	ended := NewRobot(func(*Arrival) {})
	connect(ended, 100, base, bumper)
	ended.Arrive(player.Reading{Device: bumper, Subtype: iface.DataBumperState, Time: 100, Payload: &iface.BumperData{}})
	ended.Down()
	next := NewRobot(func(*Arrival) {})
	next.Succeed(ended)
	connect(next, 105, base)
	if expiry := next.Inputs().Expiry(next.Inputs().Find("position2d:0"), input.Need{}); expiry.Current() {
		t.Errorf("the frozen base is current: %+v", expiry)
	}
	if devices := next.Sight().Devices; len(devices) != 2 || !devices[1].Missing {
		t.Errorf("the devices are %+v, want a missing bumper", devices)
	}
}
