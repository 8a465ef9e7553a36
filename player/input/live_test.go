package input_test

import (
	"math"
	"testing"

	"callboard/player/input"
)

func TestHealthyScannerIsCurrent(t *testing.T) {
	for name, c := range map[string]struct {
		server input.Server
		pace   float64
		need   input.Need
		stamp  func(clock float64) float64
		from   float64 // s
	}{
		"after it has caught up in part": {input.RealServer, 1, input.Need{}, func(clock float64) float64 {
			delays := []float64{0, 2, 1, 0.2}
			return clock - delays[min(int(clock/5), 3)]
		}, 15.1},
		"on a slow clock": {input.RealServer, 0.3, input.Need{}, func(clock float64) float64 { return clock }, 0},
		"while it repeats a stamp within its timeout": {input.SimulatedServer, 0.5, input.Need{Timeout: 3}, func(clock float64) float64 {
			return math.Floor(clock/2.5) * 2.5
		}, 0},
	} {
		record := input.Record{Live: true, Server: c.server}
		base := &input.Input{Name: "base"}
		scanner := &input.Input{Name: "scanner"}
		record.Add(base)
		record.Add(scanner)
		highest := 0.0
		for i := range 300 {
			elapsed := float64(i) / 10
			clock := elapsed * c.pace
			now := 100 + elapsed
			record.Take(base, 1000+clock, now)
			if stamp := c.stamp(clock); stamp >= highest {
				highest = stamp
				record.Take(scanner, 1000+stamp, now)
			}
			record.Advance(now + 0.05)
			if record.WantsRoundTrip() {
				record.RoundTrip(now+0.05, 1000+clock+0.05*c.pace)
			}
			if expiry := record.Expiry(scanner, c.need); elapsed >= c.from && !expiry.Current() {
				t.Errorf("%s: at %.1f s it has %+v", name, elapsed, expiry)
				break
			}
		}
	}
}
