package robots

import (
	"fmt"
	"testing"

	"callboard/player"
)

// TestRobotOf: a device is the first robot's that asks for it, and finding that costs no
// more among a thousand robots than among three.
func TestRobotOf(t *testing.T) {
	s := &session{robots: []*robot{
		{name: "a", patterns: []string{"laser:1"}}, {name: "b", patterns: []string{"laser:[12]"}}, {name: "c", patterns: []string{"laser:2", "sonar"}},
	}}
	for i := range 1000 {
		s.robots = append(s.robots, &robot{name: fmt.Sprint("r", i), patterns: []string{fmt.Sprint("laser:", i)}})
	}
	s.index()
	laser := func(i uint16) player.Addr { return player.Addr{Interf: player.InterfaceLaser, Index: i} }
	for device, want := range map[player.Addr]string{laser(1): "a", laser(2): "b", {Interf: player.InterfaceSonar}: "c", laser(999): "r999"} {
		if got := s.robotOf(device); got == nil || got.name != want {
			t.Errorf("%v is not %s's", device, want)
		}
	}
	var nobody *robot
	if n := testing.AllocsPerRun(1, func() { nobody = s.robotOf(laser(1000)) }); nobody != nil || n > 50 {
		t.Errorf("a device that nobody asks for has the robot %v, after %v allocations", nobody, n)
	}
}
