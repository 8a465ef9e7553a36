package scanmap

import (
	"math"
	"testing"

	"callboard/player"
	"callboard/player/floorplan"
	"callboard/subscribe/view"
)

func TestScanUsesMountAndInterpolatedPose(t *testing.T) {
	var m Map
	r := robot{into: &m}
	r.move(0, player.Transform{X: 10.01, Y: 0.01, Yaw: 3})
	// An upside-down laser, 1 m ahead, sees something 2 m to its left. The other beam misses.
	r.observe(&view.Arrival{
		Kind: view.KindLaser, Time: 1,
		Device: &player.Device{Geometry: &player.Geometry{Pose: player.Pose{X: 1, Roll: math.Pi}}},
		Now:    view.State{Laser: &view.Laser{Ranges: []float64{8, 2}, Resolution: math.Pi / 2, MaxRange: 8}},
	})
	r.move(2, player.Transform{X: 14.01, Y: 0.01, Yaw: -3})
	if p := m.Plan(); p.Min != [2]float64{11, 2} || p.Max != [2]float64{11.025, 2.025} {
		t.Errorf("got %v, want one cell at 11, 2", p.Outlines)
	}
}

func TestLargeMapIsCoarsened(t *testing.T) {
	var m Map
	for i := range 400 * 400 {
		m.add(player.Transform{X: -19.95, Y: -19.95}, [][2]float64{{float64(i%400) / 10, float64(i/400) / 10}, {math.NaN(), 0}})
	}
	p := m.Plan()
	if len(m.cells) != 200*200 || len(p.Outlines) != 200 || p.Min != [2]float64{-20, -20} || p.Max != [2]float64{20, 20} {
		t.Errorf("%d cells in %d rows, from %v to %v", len(m.cells), len(p.Outlines), p.Min, p.Max)
	}
	if _, err := floorplan.NewDriver(p); err != nil {
		t.Error(err)
	}
}
