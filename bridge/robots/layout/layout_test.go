package layout

import (
	"fmt"
	"testing"

	"callboard/player"
)

// TestOwner: a device is the first robot's that asks for it, and finding that costs no
// more among a thousand robots than among three.
func TestOwner(t *testing.T) {
	robots := []Robot{
		{Name: "a", Patterns: []string{"laser:1"}}, {Name: "b", Patterns: []string{"laser:[12]"}}, {Name: "c", Patterns: []string{"laser:2", "sonar"}},
	}
	for i := range 1000 {
		robots = append(robots, Robot{Name: fmt.Sprint("r", i), Patterns: []string{fmt.Sprint("laser:", i)}})
	}
	l := New(robots)
	laser := func(i uint16) player.Addr { return player.Addr{Interf: player.InterfaceLaser, Index: i} }
	for device, want := range map[player.Addr]string{laser(1): "a", laser(2): "b", {Interf: player.InterfaceSonar}: "c", laser(999): "r999"} {
		if got, ok := l.Owner(device); !ok || robots[got].Name != want {
			t.Errorf("%v is not %s's", device, want)
		}
	}
	var owned bool
	if n := testing.AllocsPerRun(1, func() { _, owned = l.Owner(laser(1000)) }); owned || n > 50 {
		t.Errorf("a device that nobody asks for has a robot: %v, after %v allocations", owned, n)
	}
}
