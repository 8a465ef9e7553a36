package pilot

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

func TestStandstillOutlastsJitter(t *testing.T) {
	for _, c := range []struct {
		stamps []float64
		warns  float64 // the stamp
	}{
		{[]float64{10, 9.5, 10.6, 11}, 11},
		{[]float64{10, 10.5, 5, 5.9, 6}, 6},
	} {
		var s standstill
		device := player.Addr{Interf: player.InterfacePosition2D}
		s.expect(device, &iface.Position2DCmdPos{Pos: iface.Pose2D{Px: 9}})
		for _, stamp := range c.stamps {
			hint := s.observe(player.Header{Addr: device, Timestamp: stamp}, &iface.Position2DData{})
			if (hint != "") != (stamp == c.warns) {
				t.Errorf("%v: hint %q at %g, expected one at %g", c.stamps, hint, stamp, c.warns)
			}
		}
	}
}
