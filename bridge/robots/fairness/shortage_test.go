package fairness

import (
	"testing"
	"time"

	"callboard/subscribe"
)

// Other processes leave the broker a part of a CPU. It tests the clients' conditions in each period, and then pauses.
func TestShortage(t *testing.T) {
	const period = 25 * ms
	others := Audience{Anywhere: true}
	for name, test := range map[string]struct {
		lap       time.Duration // each client's work in a period
		clients   int
		used      time.Duration // the broker's CPU time in a period
		waitsFor  time.Duration // until when goroutines wait long
		audience  Audience
		isSkipped bool
	}{
		"the client causes it":    {lap: 4 * ms, clients: 1, used: 10 * ms, waitsFor: time.Minute, audience: others, isSkipped: true},
		"other work causes it":    {lap: 4 * ms, clients: 1, used: 45 * ms, waitsFor: time.Minute, audience: others},
		"many small clients":      {lap: ms / 2, clients: 10, used: 10 * ms, waitsFor: time.Minute, audience: others},
		"nothing waits long":      {lap: 4 * ms, clients: 1, used: 10 * ms, audience: others},
		"one stall":               {lap: 12 * ms, clients: 1, used: 15 * ms, waitsFor: 2 * UsageInterval, audience: others},
		"the only client":         {lap: 4 * ms, clients: 1, used: 10 * ms, waitsFor: time.Minute},
		"a cheap client":          {lap: ms / 5, clients: 1, used: ms / 2, waitsFor: time.Minute, audience: others},
		"the CPU time is unknown": {lap: 4 * ms, clients: 1, waitsFor: time.Minute, audience: others},
	} {
		t.Run(name, func(t *testing.T) {
			p := New(16)
			p.SetRunnable(100)
			var q Queue
			var usage Usage
			end := 30 * time.Second
			if test.isSkipped {
				end = 500 * ms
			}
			isSkipped := false
			for now := time.Duration(0); now < end && !isSkipped; now += period {
				if now%UsageInterval == 0 {
					_, isSkipped = p.Sample(now, usage, test.audience)
				}
				for i := range test.clients {
					from := now + time.Duration(i)*test.lap
					work := Work{From: from, To: from + test.lap, Lap: test.lap, Payers: []subscribe.Key{subscribe.Key(i + 1)}}
					if _, isLate := p.Charge(&q, work, test.audience); isLate {
						t.Fatal("the pauses did not count as breaks")
					}
				}
				usage.CPUTime += test.used
				if now < test.waitsFor {
					usage.LongWaits++
				}
			}
			if isSkipped != test.isSkipped {
				t.Errorf("skipped within %v: %v", end, isSkipped)
			}
		})
	}
}

// The broker gets a slice of CPU time, and then waits for a long pause.
func TestShortageWithLongPauses(t *testing.T) {
	const lap = 100 * us
	others := Audience{Anywhere: true}
	for name, test := range map[string]struct {
		pause     time.Duration
		work      time.Duration // of each client, in a slice
		every     time.Duration // between the slices that have that work; 0: all
		clients   int
		used      time.Duration // by the broker, in a slice
		catchesUp bool
		isSkipped bool
	}{
		"the broker catches up":       {pause: 300 * ms, work: 14 * ms, clients: 1, used: 32 * ms, catchesUp: true},
		"a rare reading":              {pause: 100 * ms, work: 12 * ms, every: 10 * time.Second, clients: 1, used: 3 * ms},
		"pauses of over 0.5 s":        {pause: 600 * ms, work: 45 * ms, clients: 1, used: 50 * ms, isSkipped: true},
		"five equally costly clients": {pause: 200 * ms, work: 9 * ms, clients: 5, used: 50 * ms, isSkipped: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := New(2)
			var q Queue
			var usage Usage
			isSkipped := false
			for now := time.Duration(0); now < time.Minute && !isSkipped; now += test.pause {
				p.SetRunnable(100)
				_, isSkipped = p.Sample(now, usage, others)
				laps := test.clients * int(test.work/lap)
				if test.every > 0 && now%test.every != 0 {
					laps = 0
				}
				for i := range laps {
					from := now + time.Duration(i)*lap
					work := Work{From: from, To: from + lap, Lap: lap, Payers: []subscribe.Key{subscribe.Key(i%test.clients + 1)}}
					if _, isLate := p.Charge(&q, work, others); isLate {
						t.Fatal("the pauses did not count as breaks")
					}
				}
				if test.catchesUp {
					p.SetRunnable(0)
				}
				usage.CPUTime += test.used
				usage.LongWaits++
			}
			if isSkipped != test.isSkipped {
				t.Errorf("skipped within a minute: %v", isSkipped)
			}
		})
	}
}
