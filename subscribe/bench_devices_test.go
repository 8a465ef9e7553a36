package subscribe_test

import (
	"fmt"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// BenchmarkDevices judges one robot, half of whose devices are lasers. An operation is one reading.
// "first" measures the start of the robot and its first step, and "later" the steps after that.
func BenchmarkDevices(b *testing.B) {
	for _, c := range []struct {
		name   string
		config query.Config
	}{
		{"condition", query.Config{Subscriptions: []protocol.Subscription{{ID: "c", Condition: "laser.min < 0.5"}}, Coverage: true}},
		{"never", query.Config{Rules: []judge.Rule{{Name: "r", When: "laser.min < 0.2 && position.speed > 0.1"}}}},
	} {
		q, err := query.New(c.config)
		if err != nil {
			b.Fatal(err)
		}
		for _, count := range []int{4, 250, 500, 1000} {
			var devices []*player.Device
			for index := range uint16(count / 2) {
				devices = append(devices, sensor(player.InterfacePosition2D, index), sensor(player.InterfaceLaser, index))
			}
			start := func() *query.Robot {
				r := q.NewRun().NewRobot("r0", query.Sink{})
				r.Up("", devices, false)
				for i := range count {
					r.Arrive(nthReading(devices, i))
				}
				r.Flush()
				return r
			}
			b.Run(fmt.Sprintf("%s/first/%d", c.name, count), func(b *testing.B) {
				for b.Loop() {
					start()
				}
				b.ReportMetric(float64(b.Elapsed())/float64(b.N*count), "ns/op")
			})
			b.Run(fmt.Sprintf("%s/later/%d", c.name, count), func(b *testing.B) {
				r := start()
				b.ReportAllocs()
				for i := count; b.Loop(); i++ {
					r.Arrive(nthReading(devices, i))
				}
			})
		}
	}
}

var (
	clearScan = &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{2, 1, 2}}
	standing  = &iface.Position2DData{}
)

// nthReading returns a reading of devices that report in turn, each every 0.1 s.
func nthReading(devices []*player.Device, n int) player.Reading {
	d := devices[n%len(devices)]
	time := 1 + float64(n/len(devices))/10
	if d.Interf == player.InterfaceLaser {
		return player.Reading{Device: d, Subtype: iface.DataLaserScan, Time: time, Payload: clearScan}
	}
	return player.Reading{Device: d, Subtype: iface.DataPosition2DState, Time: time, Payload: standing}
}
