package view

import (
	"math"
	"math/cmplx"
	"math/rand/v2"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

// mountedScan passes scans through a robot, and returns the view of the last.
func mountedScan(t *testing.T, mount player.Pose, payloads ...any) (last *Laser) {
	d := dev(player.InterfaceLaser, 0)
	d.Geometry = &player.Geometry{Pose: mount}
	r := NewRobot(func(a *Arrival) { last = copyView(KindLaser, nil, a.View).(*Laser) })
	r.Up([]*player.Device{d})
	for i, p := range payloads {
		subtype := uint8(iface.DataLaserScan)
		if _, listed := p.(*iface.LaserDataScanangle); listed {
			subtype = iface.DataLaserScanangle
		}
		r.Arrive(player.Reading{Device: d, Subtype: subtype, Time: float64(i + 1), Payload: p})
	}
	if r.Flush(); last == nil {
		t.Fatal("no reading")
	}
	return last
}

// The oracle places each raw beam with complex numbers.
func TestCorridorOracle(t *testing.T) {
	random, found := rand.New(rand.NewPCG(5, 7)), 0
	const cases = 2000
	for range cases {
		mount := player.Pose{X: random.Float64() - 0.5, Y: random.Float64() - 0.5, Yaw: []float64{0, math.Pi, 7 * random.Float64()}[random.IntN(3)], Roll: math.Pi * float64(random.IntN(2))}
		n, width, listed := 2+random.IntN(300), 0.05+random.Float64(), random.IntN(3) == 0
		from, to := float32(-3*random.Float64()), float32(3*random.Float64())
		if random.IntN(4) == 0 {
			from, to = to, from
		}
		ranges, angles, want := make([]float32, n), make([]float32, n), math.Inf(1)
		for i := range ranges {
			ranges[i] = []float32{float32(math.NaN()), -1, 8, 9, 0.1 + 7*random.Float32(), 0.1 + 3*random.Float32()}[random.IntN(6)]
			bearing := float64(from) + (float64(to)-float64(from))*float64(i)/float64(n-1)
			if angles[i] = 6*random.Float32() - 3; listed {
				bearing = float64(angles[i])
			}
			if mount.Roll != 0 {
				bearing = -bearing
			}
			hit := complex(mount.X, mount.Y) + cmplx.Rect(float64(ranges[i]), mount.Yaw+bearing)
			if ranges[i] > 0 && ranges[i] < 8 && real(hit) > 0 && math.Abs(imag(hit)) < width/2 {
				want = min(want, real(hit))
			}
		}
		if found++; math.IsInf(want, 1) {
			want, found = 8, found-1
		}
		payloads := []any{&iface.LaserData{MinAngle: from, MaxAngle: to, MaxRange: 8, Ranges: ranges}}
		if listed { // after scans with other bearings
			other := &iface.LaserDataScanangle{MaxRange: 8, Ranges: ranges[:2], Angles: []float32{angles[0], 1}}
			payloads = []any{other, other, other, &iface.LaserDataScanangle{MaxRange: 8, Ranges: ranges, Angles: angles}}
		}
		if got := mountedScan(t, mount, payloads...).Corridor(width); !(math.Abs(got-want) < 1e-9) {
			t.Fatalf("mount %+v, width %g, listed %v: got %g, want %g", mount, width, listed, got, want)
		}
	}
	if found < cases/4 || found > cases*9/10 {
		t.Errorf("%d of %d corridors had a return; expected a mix", found, cases)
	}
}

func TestCorridorEdgeCases(t *testing.T) {
	one := &iface.LaserData{MaxRange: 8, Ranges: []float32{2}}
	for name, c := range map[string]struct {
		mount player.Pose
		scan  *iface.LaserData
		want  float64
	}{
		"empty":       {scan: &iface.LaserData{MaxRange: 8}, want: 8},
		"on the edge": {player.Pose{X: 0.25, Y: 0.3}, one, 2.25},
		"beside":      {player.Pose{Y: 0.31}, one, 8},
		"rear-facing": {player.Pose{X: -0.2, Yaw: math.Pi}, one, 8},
		"tilted":      {player.Pose{Pitch: math.Pi / 3}, one, 1},
	} {
		l := mountedScan(t, c.mount, c.scan)
		if got := l.Corridor(0.6); !(math.Abs(got-c.want) < 1e-9) {
			t.Errorf("%s: got %g, want %g", name, got, c.want)
		}
		if n := testing.AllocsPerRun(10, func() { l.Corridor(0.6) }); n > 0 {
			t.Errorf("%s: %g allocations", name, n)
		}
	}
}
