package expiry

import (
	"math/rand/v2"
	"testing"
	"time"
)

// For any offset, drift and stalls, Age is never below the true age by the local
// clock, and exceeds it by no more than the last request's delay and drift.
func TestAgeBoundsTheTrueAge(t *testing.T) {
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 0))
		offset, rate := time.Duration(r.Int64N(2e18)-1e18), 1+(2*r.Float64()-1)/driftRatio
		remote := func(local time.Duration) time.Duration { return offset + time.Duration(float64(local)*rate) }
		delay := func() time.Duration { return time.Duration(r.Int64N([]int64{1e6, 1e9, 1e11}[r.IntN(3)])) }
		var kept Sample
		var now time.Duration
		for i := range 20 {
			out := delay()
			s := Sample{Asked: now, Remote: remote(now + out)}
			if kept = s.Best(kept); i == 0 {
				kept = s
			}
			now += out + delay()
			age := delay()
			got := kept.Age(remote(now-age), now)
			if most := age + out + 4*(now-s.Asked+age)/driftRatio; got < age-10 || got > most+10 {
				t.Fatalf("seed %d, step %d: age %v, want %v to %v", seed, i, got, age, most)
			}
		}
	}
}

func TestStalledSampleIsIgnored(t *testing.T) {
	prompt, stalled := Sample{Remote: time.Hour}, Sample{Asked: time.Second, Remote: time.Hour + 5*time.Second}
	if got := stalled.Best(prompt); got != prompt {
		t.Errorf("kept %v", got)
	}
}

func TestOldSampleOutlastsOnlyAQueue(t *testing.T) {
	const ms = time.Millisecond
	old := Sample{Remote: 50 * ms, RoundTrip: 100 * ms}
	for name, tt := range map[string]struct {
		apart, delay, roundTrip time.Duration
		keepsOld                bool
	}{
		"a queue":                      {5 * time.Minute, 350 * ms, 400 * ms, true},
		"a clock that runs fast":       {time.Minute, 90 * ms, 100 * ms, false},
		"a clock step, during a queue": {time.Minute, 2000 * ms, 400 * ms, false},
		"more drift than the queue":    {time.Hour, 350 * ms, 400 * ms, false},
	} {
		newer := Sample{Asked: tt.apart, Remote: tt.apart + tt.delay, RoundTrip: tt.roundTrip}
		if got := newer.Best(old); (got == old) != tt.keepsOld {
			t.Errorf("%s: kept %+v", name, got)
		}
	}
}
