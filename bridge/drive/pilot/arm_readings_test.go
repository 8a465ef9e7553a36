package pilot

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

func TestArmReadingsAllocateNothing(t *testing.T) {
	p := new(Pilot)
	reading := &iface.ActarrayData{Actuators: []iface.ActarrayActuator{{State: iface.ActarrayActstateMoving}}}
	if count := testing.AllocsPerRun(10, func() { p.ObserveArm(player.Addr{Interf: player.InterfaceActarray}, 0, reading) }); count > 0 {
		t.Errorf("a reading makes %v allocations", count)
	}
}
