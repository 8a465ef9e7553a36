package scenario

import (
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/player"

	"github.com/google/go-cmp/cmp"
)

func TestStageDevicesHaveTheIntervalOfTheirOwnModel(t *testing.T) {
	const world = `position ( name "a" ranger ( update_interval 500 sensor ( ) ) ranger ( update_interval 10000 sensor ( ) ) )` + "\n"
	const drivers = `driver ( name "stage" provides [ "position2d:0" "6666:ranger:3" ] worldfile "a.world" model "a" )
		driver ( name "vfh" requires [ "position2d:0" ] provides [ "position2d:1" ] )` + "\n"
	opening := func(text string) func(string) ([]byte, error) {
		return func(string) ([]byte, error) { return []byte(text), nil }
	}
	c, problems := config.Load("", func(c *config.Config) {
		c.Players = []config.Player{{CFG: "intervals_test.go", Open: opening(drivers)}}
	})
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	(&Scenario{Config: c, Open: opening(world)}).addStartPoses()
	start := c.Robot("a").Start
	want := map[player.Addr]time.Duration{{Interf: player.InterfacePosition2D}: time.Second / 10, {Interf: player.InterfaceRanger, Index: 3}: time.Second / 2}
	if diff := cmp.Diff(want, start.Intervals); diff != "" || start.Interval != 10*time.Second {
		t.Errorf("other drivers wait %v; Stage's devices (-want +got):\n%s", start.Interval, diff)
	}
}
