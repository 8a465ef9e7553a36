package replay

import (
	"math"
	"testing"

	"callboard/bridge/recording"
	"callboard/player"
)

func TestFaultyStampsDoNotSlowAReplay(t *testing.T) {
	base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
	laser := &player.Device{Addr: player.Addr{Interf: player.InterfaceLaser}}
	for name, stamp := range map[string]func(float64) float64{
		"frozen":     func(at float64) float64 { return min(at, 101) },
		"lagging":    func(at float64) float64 { return 50 + at/2 },
		"3 s behind": func(at float64) float64 { return at - 3 },
	} {
		c := clocks{gap: 3600}
		place := func(d *player.Device, at float64) {
			c.place("r0", c.robotTime(&recording.Record{Robot: "r0", Device: d, Header: player.Header{Timestamp: at}}))
		}
		for step := range 101 {
			at := 100 + float64(step)/10
			place(base, at)
			place(laser, stamp(at))
		}
		if math.Abs(c.line-110) > 1e-6 {
			t.Errorf("%s: the replay ends at %g s, want 110", name, c.line)
		}
	}
}
