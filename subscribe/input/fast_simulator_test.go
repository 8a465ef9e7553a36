package input_test

import (
	"testing"

	"callboard/subscribe/input"
)

// The stamps of a fast simulator keep up with real time while its sensors fall behind. Only its replies show that.
func TestFastSimulatorWhoseSensorsAreAllLate(t *testing.T) {
	const (
		step        = 0.1 // s, simulated
		lateFrom    = 400 // steps
		catchesUpAt = 1000
		lag         = 30
	)
	for _, speed := range []float64{1, 2, 5, 20} {
		record := input.Record{Live: true, Server: input.SimulatedServer}
		base := &input.Input{Name: "base"}
		scanner := &input.Input{Name: "scanner"}
		record.Add(base)
		record.Add(scanner)
		sent := 0
		for i := range 1400 {
			now := 100 + float64(i)*step/speed
			held := 0
			if i < catchesUpAt {
				held = min(lag, max(0, i-lateFrom)/2)
			}
			for ; sent <= i-held; sent++ {
				record.Take(base, float64(sent)*step, now)
				record.Take(scanner, float64(sent)*step, now)
			}
			record.Advance(now + 0.001)
			if record.WantsRoundTrip() {
				record.RoundTrip(now+0.001, float64(i)*step)
			}
			expiry := record.Expiry(scanner, input.Need{})
			isOnTime := i < lateFrom || i > catchesUpAt+2
			isLate := lateFrom+4*lag < i && i < catchesUpAt
			if isOnTime && !expiry.Current() || isLate && (expiry.Current() || expiry.Fault != input.Stale) {
				t.Errorf("at %g times real time, in step %d: %+v", speed, i, expiry)
				break
			}
		}
	}
}
