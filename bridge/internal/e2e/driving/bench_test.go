package driving

import (
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

// BenchmarkRead alternates a read and a command, at the robot's broker and at its neighbour.
func BenchmarkRead(b *testing.B) {
	r := rig.Of(b)
	brokers := r.Mesh(r.Player(&rig.Robot{Lasers: 1, Wall: 5}).Table("r0"), "")
	for i, place := range []string{"local", "remote"} {
		brokers[i].AwaitRobots(1)
		p := start(r, callboard.Config{}, brokers[i])
		p.read("r0", "laser.front")
		b.Run(place, func(b *testing.B) {
			var reading, commanding, waiting time.Duration
			for b.Loop() {
				began := time.Now()
				p.read("r0", "laser.front")
				reading += time.Since(began)
				began = time.Now()
				p.send("r0", "velocity", 0.001)
				commanding += time.Since(began)
				began = time.Now()
				r.Must(p.waitUntil(callboard.Wait{Condition: "laser.front > 0", Robot: "r0"}))
				waiting += time.Since(began)
			}
			b.ReportMetric(float64(commanding.Microseconds())/float64(b.N), "µs/command")
			b.ReportMetric(reading.Seconds()/commanding.Seconds(), "read/command")
			b.ReportMetric(waiting.Seconds()/commanding.Seconds(), "wait/command")
		})
	}
}
