package search_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/subscribe/protocol"
)

// BenchmarkManyRobots searches three steps of robots with a laser and a position each.
func BenchmarkManyRobots(b *testing.B) {
	for _, robots := range []int{2500, 20_000} {
		b.Run(fmt.Sprint(robots), func(b *testing.B) { searchFleet(b, robots, 1) })
	}
}

// BenchmarkManyDevices searches three steps of one robot. Half of its devices are lasers.
func BenchmarkManyDevices(b *testing.B) {
	for _, devices := range []int{250, 2000} {
		b.Run(fmt.Sprint(devices), func(b *testing.B) { searchFleet(b, 1, devices/2) })
	}
}

// searchFleet reports the time for a message, which is constant if the search is linear.
func searchFleet(b *testing.B, robots, lasers int) {
	log := fleetLog(robots, lasers)
	f := text(b, "fleet.log", log)
	q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{{ID: "c", Condition: "laser.min < 0.5"}}, Coverage: true})
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	var result *search.Result
	for b.Loop() {
		_, result = searched(b, q, 1, f)
	}
	b.ReportMetric(float64(b.Elapsed())/float64(b.N)/float64(result.Messages), "ns/message")
}

// fleetLog returns a Player log of robots that have as many position devices as lasers.
func fleetLog(robots, lasers int) string {
	var log strings.Builder
	log.WriteString("## Player version 3.1.1\n## File version 0.3.0\n")
	for step := range 3 {
		for robot := range robots {
			server := fmt.Sprintf("1.%d00 16777343 %d", step, 10_000+robot)
			for index := range lasers {
				fmt.Fprintf(&log, "%s position2d %02d 001 001 1 2 0 0.3 0 0 0\n", server, index)
				fmt.Fprintf(&log, "%s laser %02d 001 001 %d -1.5708 1.5708 1.5708 8 3 1.5 0 1 0 2 0\n", server, index, step)
			}
		}
	}
	return log.String()
}
