package subscribe

import (
	"fmt"
	"runtime"
	"slices"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// Bytes that an installed subscription keeps, apart from its own texts.
func BenchmarkMemory(b *testing.B) {
	for _, c := range []struct {
		name      string
		n         int
		condition func(int) string
	}{
		{"identical", 100_000, func(int) string { return "laser.min < 0.5" }},
		{"distinct", 10_000, func(i int) string { return fmt.Sprintf("laser.min < %d.5", i) }},
		{"distinct in expr", 10_000, func(i int) string { return fmt.Sprintf("laser.ranges[0] < %d.5", i) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				m := newMatcher(b)
				before := heap()
				for i := range c.n {
					m.Install(Key(i), []*Subscription{compile(b, m, protocol.Subscription{ID: "a", Condition: c.condition(i)})})
				}
				b.ReportMetric(float64(heap()-before)/float64(c.n), "B/subscription")
				runtime.KeepAlive(m)
			}
		})
	}
}

func heap() uint64 {
	runtime.GC()
	var s runtime.MemStats
	runtime.ReadMemStats(&s)
	return s.HeapAlloc
}

func BenchmarkReading(b *testing.B) {
	data := &iface.LaserData{MinAngle: -1, MaxAngle: 1, MaxRange: 8, Ranges: make([]float32, 181)}
	for i := range data.Ranges {
		data.Ranges[i] = float32(i)*0.03 + 0.5
	}
	for _, c := range []struct {
		name      string
		condition func(int) string
		robots    []string
	}{
		{"no subscription", nil, nil},
		{"1000 identical, none match", func(int) string { return "laser.min < 0.1" }, nil},
		{"1000 distinct, none match", func(i int) string { return fmt.Sprintf("laser.min < 0.0%d", i) }, nil},
		{"1000 distinct in expr, none match", func(i int) string { return fmt.Sprintf("laser.ranges[0] < 0.0%d", i) }, nil},
		{"1000 of other robots", func(i int) string { return fmt.Sprintf("laser.min < %d", i) }, []string{"r2"}},
		{"1000 identical, all match", func(int) string { return "laser.min < 1" }, nil},
		{"1 matches", func(i int) string { return fmt.Sprintf("laser.min < %g", 0.6-float64(i)) }, nil},
	} {
		b.Run(c.name, func(b *testing.B) {
			m := newMatcher(b)
			if c.condition != nil {
				for i := range 1000 {
					m.Install(Key(i), []*Subscription{compile(b, m, protocol.Subscription{ID: "a", Condition: c.condition(i), Robots: c.robots})})
				}
			}
			s := m.NewSession(SessionConfig{Robot: "r1", Emit: func(*Matched) {}})
			s.Up([]*player.Device{laser0})
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				s.Arrive(player.Reading{Device: laser0, Time: float64(i), Payload: data})
			}
		})
	}
}

// BenchmarkTrigger tests a step of a pose and a scan. A tenth of the scans match, ten in a row.
func BenchmarkTrigger(b *testing.B) {
	scans := [2]*iface.LaserData{}
	for i, distance := range []float32{0.5, 5} {
		scans[i] = &iface.LaserData{MinAngle: -1, MaxAngle: 1, MaxRange: 8, Ranges: slices.Repeat([]float32{distance}, 181)}
	}
	base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
	pose := &iface.Position2DData{Vel: iface.Pose2D{Px: 0.5}}
	for name, condition := range map[string]string{"one sensor": "laser.front < 1", "two sensors": "laser.front < 2 * position.vx"} {
		for _, trigger := range []string{protocol.TriggerEvery, protocol.TriggerRising} {
			b.Run(name+"/"+trigger, func(b *testing.B) {
				m := newMatcher(b)
				m.Install(1, []*Subscription{compile(b, m, protocol.Subscription{ID: "a", Condition: condition, Trigger: trigger})})
				s := m.NewSession(SessionConfig{Robot: "r1", Emit: func(*Matched) {}})
				s.Up([]*player.Device{base, laser0})
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					time := float64(i) / 10
					s.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: time, Payload: pose})
					s.Arrive(player.Reading{Device: laser0, Subtype: iface.DataLaserScan, Time: time, Payload: scans[min(i%100/10, 1)]})
				}
			})
		}
	}
}

// BenchmarkSharedExpression compares 300 thresholds of one expression with a single one.
func BenchmarkSharedExpression(b *testing.B) {
	data := &iface.LaserData{MinAngle: -1, MaxAngle: 1, MaxRange: 8, Ranges: make([]float32, 181)}
	for i := range data.Ranges {
		data.Ranges[i] = float32(i)*0.03 + 0.5
	}
	for _, variants := range []int{1, 300} {
		b.Run(fmt.Sprint(variants), func(b *testing.B) {
			m := newMatcher(b)
			for i := range variants {
				condition := fmt.Sprintf("mean(filter(laser.ranges, # < laser.max_range)) < 0.%03d", i)
				m.Install(Key(i), []*Subscription{compile(b, m, protocol.Subscription{ID: "a", Condition: condition})})
			}
			s := m.NewSession(SessionConfig{Robot: "r1", Emit: func(*Matched) {}})
			s.Up([]*player.Device{laser0})
			for i := 0; b.Loop(); i++ {
				s.Arrive(player.Reading{Device: laser0, Time: float64(i), Payload: data})
			}
		})
	}
}

func BenchmarkInstall(b *testing.B) {
	m := newMatcher(b)
	for i := range 100_000 {
		m.Install(Key(i), []*Subscription{compile(b, m, protocol.Subscription{ID: "a", Condition: "laser.min < 1"})})
	}
	one := []*Subscription{compile(b, m, protocol.Subscription{ID: "a", Condition: "laser.min < 2"})}
	b.ReportAllocs()
	for b.Loop() {
		m.Install(1<<40, one)
		m.Remove(1 << 40)
	}
}
