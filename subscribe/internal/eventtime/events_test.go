package eventtime

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/view"
)

func TestAnEventAgesWithoutReadings(t *testing.T) {
	var events Inputs
	events.Robot = view.NewRobot(events.Take)
	button := &player.Device{Addr: player.Addr{Interf: player.InterfaceBumper}}
	button.Annotation.Declared.Events = true
	events.Robot.SetArrival(100)
	events.Robot.Arrive(player.Reading{Device: button, Time: 1, Payload: &iface.BumperData{}})
	in := events.Named("bumper:0")
	if in == nil {
		t.Fatal("the button is no event input")
	}
	events.Robot.Inputs().Advance(103)
	if age := events.Age(in, events.Now()); age != 3 {
		t.Errorf("the event is %v s old, want 3", age)
	}
	events.Clear()
	if events.Find(button.Addr) != nil || events.Kinds != 0 {
		t.Error("the event outlasts Clear")
	}
}
