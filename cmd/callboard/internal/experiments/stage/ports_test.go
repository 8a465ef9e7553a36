package stage

import (
	"testing"

	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/player"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"

	"github.com/google/go-cmp/cmp"
)

func TestRobotOnTwoPorts(t *testing.T) {
	files := map[string]string{
		"a.world": `position ( name "a" )`,
		"a.cfg": `driver ( name "stage" provides [ "simulation:0" ] worldfile "a.world" )
			driver ( name "stage" provides [ "position2d:0" ] model "a" )
			driver ( name "vfh" requires [ "position2d:0" ] provides [ "6666:position2d:0" ] )`,
	}
	open := func(name string) ([]byte, error) { return []byte(files[name] + "\n"), nil }
	file, _ := playercfg.Load(playercfg.Config{Name: "a.cfg", Open: open})
	world, _ := worldfile.Load(open, "a.world")
	layout, err := NewLayout(file, world)
	if err != nil {
		t.Fatal(err)
	}
	ports := newWorld(t.Context(), Config{Layout: layout}).Ports()
	if len(layout.Robots) != 1 || len(ports) != 2 {
		t.Fatalf("the robots are %v, on %d ports", layout.Robots, len(ports))
	}
	want := []lockstep.PortDevice{{
		Addr: player.Addr{Interf: player.InterfacePosition2D}, Alias: player.Addr{Interf: player.InterfacePosition2D, Index: 1}, Driver: "vfh",
	}}
	if diff := cmp.Diff(want, ports[1].Devices); diff != "" {
		t.Errorf("the second port (-want +got):\n%s", diff)
	}
}
