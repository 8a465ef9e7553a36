package subscribe

import (
	"math"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// BenchmarkListConditions reports the time for a scan of 361 beams, relative to that with laser.min.
func BenchmarkListConditions(b *testing.B) {
	scans := make([]*iface.LaserData, 64) // several, so that the CPU cannot learn the branches
	for i := range scans {
		scans[i] = roomScan(float64(i) / 10)
	}
	var baseline float64
	for _, c := range []struct{ name, condition string }{
		{"min", "laser.min < 0.1"},
		{"sort", "sort(laser.ranges)[5] < 0.1"},
		{"filter", "mean(filter(laser.ranges, # < laser.max_range)) < 0.1"},
		{"map", "min(map(laser.ranges, # * cos(laser.angle_min + #index * laser.resolution))) < -9"},
		{"neighbours", "any(1..laser.count - 1, abs(laser.ranges[#] - laser.ranges[# - 1]) > 9)"},
		{"sum", "sum(laser.ranges) < 1"},
	} {
		b.Run(c.name, func(b *testing.B) {
			m := newMatcher(b)
			m.Install(1, []*Subscription{compile(b, m, protocol.Subscription{ID: "a", Condition: c.condition})})
			s := m.NewSession(SessionConfig{Robot: "r1", Emit: func(*Matched) {}})
			s.Up([]*player.Device{laser0})
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				s.Arrive(player.Reading{Device: laser0, Subtype: iface.DataLaserScan, Time: float64(i), Payload: scans[i%len(scans)]})
			}
			perScan := b.Elapsed().Seconds() / float64(b.N)
			if c.name == "min" {
				baseline = perScan
			}
			if baseline > 0 {
				b.ReportMetric(perScan/baseline, "x-min")
			}
		})
	}
}

// roomScan returns a scan from the centre of a room of 14 by 6 m.
func roomScan(yaw float64) *iface.LaserData {
	scan := &iface.LaserData{MinAngle: -math.Pi / 2, MaxAngle: math.Pi / 2, Resolution: math.Pi / 360, MaxRange: 7.5, Ranges: make([]float32, 361)}
	for i := range scan.Ranges {
		sin, cos := math.Sincos(yaw + float64(i)*math.Pi/360)
		scan.Ranges[i] = float32(min(7/math.Abs(cos), 3/math.Abs(sin), 7.5))
	}
	return scan
}
