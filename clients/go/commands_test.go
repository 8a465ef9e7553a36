package callboard

import (
	"math/rand/v2"
	"testing"
	"time"
)

// For any offset, drift and stalls, the stated issue time is never after the true one,
// and is early by no more than the last reading's delay and drift.
func TestIssueTimeIsALowerBound(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 0))
		start, offset, rate := time.Unix(1e9, 0), 1e3+r.Float64()*2e9, 1+(2*r.Float64()-1)*clockDrift
		broker := func(t time.Time) float64 { return offset + t.Sub(start).Seconds()*rate }
		delay := func() time.Duration { return time.Duration(r.Int64N([]int64{1e6, 1e9, 1e11}[r.IntN(3)])) }
		var clock brokerClock
		for now, i := start, 0; i < 20; i++ {
			stall, apart := delay(), delay()
			apart -= delay()
			clock.observe(broker(now), now.Add(stall))
			now = now.Add(stall)
			issued := now.Add(apart)
			early := broker(issued) - clock.date(Command{}, issued).Issued
			if most := stall.Seconds() + 2*clockDrift*(stall+apart.Abs()).Seconds(); early < -1e-5 || early > most+1e-5 {
				t.Fatalf("seed %d, step %d: early by %g s, want 0 to %g", seed, i, early, most)
			}
		}
	}
}
