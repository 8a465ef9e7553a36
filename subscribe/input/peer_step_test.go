package input

import "testing"

// A scanner whose latency is most of a step must not be taken for one with another clock.
func TestALateScannerSharesTheStepOfItsPeer(t *testing.T) {
	const (
		latency = 0.6
		step    = 0.9
	)
	clock := func(at float64) float64 {
		if at >= 15 {
			return 100 + step + at
		}
		return 100 + at
	}
	for lastingDelay, want := range map[float64]bool{0: true, step: false} {
		record := &Record{Live: true, Server: RealServer}
		odometry := &Input{Name: "odometry"}
		scanner := &Input{Name: "scanner"}
		record.Add(odometry)
		record.Add(scanner)
		for i := range 400 {
			now := 0.1 * float64(i)
			record.Take(odometry, clock(now), now)
			switch {
			case now < 14:
				record.Take(scanner, clock(now-latency), now)
			case now < 22: // it is silent
			case now < 32:
				record.Take(scanner, clock(now-latency-3), now)
			default:
				record.Take(scanner, clock(now-latency-lastingDelay), now)
			}
		}
		if got := record.Expiry(scanner, Need{}).Current(); got != want {
			t.Errorf("%v s late: current %v, want %v", lastingDelay, got, want)
		}
	}
}
