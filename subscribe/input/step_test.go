package input_test

import (
	"fmt"
	"testing"

	"callboard/subscribe/input"
)

// A recording has no round trips, so only the stamps show that a clock was set back.
func TestClockStepInARecording(t *testing.T) {
	for _, step := range []float64{0.3, 0.9, 1, 1.5, -0.9, -40} {
		for _, hasArrivals := range []bool{true, false} {
			t.Run(fmt.Sprint(step, hasArrivals), func(t *testing.T) {
				var record input.Record
				base := &input.Input{}
				laser := &input.Input{}
				record.Add(base)
				record.Add(laser)
				for i := range 300 {
					now := 1000 + float64(i)/10
					stamp := now
					arrival := 0.0
					if i >= 100 {
						stamp -= step
					}
					if hasArrivals {
						arrival = now + 0.01
					}
					record.Take(base, stamp, arrival)
					record.Take(laser, stamp, arrival)
					for _, in := range record.Inputs() {
						if expiry := record.Expiry(in, input.Need{}); !expiry.Current() {
							t.Fatalf("at %.1f s: %+v", now, expiry)
						}
					}
				}
			})
		}
	}
}

// A driver that keeps sending its last few readings goes back in time, too.
func TestRepeatedStampsAreNoStep(t *testing.T) {
	var record input.Record
	in := &input.Input{}
	record.Add(in)
	for i := range 200 {
		stamp := 1000 + float64(min(i, 100+i%4))/10
		record.Take(in, stamp, 1000.01+float64(i)/10)
		if i > 120 && record.Expiry(in, input.Need{}).Current() {
			t.Fatalf("reading %d is current", i)
		}
	}
}
