package robots

import (
	"math"
	"testing"
	"time"
)

func TestMeter(t *testing.T) {
	var m meter
	now, stamp := time.Unix(1000, 0), 0.0
	for _, c := range []struct {
		name               string
		readings           int
		apart, idle        time.Duration
		step, rate, period float64
	}{
		{"first reading", 1, 0, 0, 0.1, 0, 0},
		{"four times real time", 80, 25 * time.Millisecond, 0, 0.1, 40, 0.1},
		{"seek forward", 1, 25 * time.Millisecond, 0, 500, 40, 0.1},
		{"seek back", 1, 25 * time.Millisecond, 0, -500, 40, 0.1},
		{"paused", 0, 0, 2 * time.Second, 0, 0, 0.1},
		{"slow device", 3, 10 * time.Second, 9 * time.Second, 10, 0.1, 10},
		{"infinite timestamps", 3, time.Second, 0, math.Inf(1), 1, 10},
	} {
		for range c.readings {
			now, stamp = now.Add(c.apart), stamp+c.step
			m.add(now, 1, stamp)
			m.add(now, 3, stamp) // intensities of the same scan
		}
		now = now.Add(c.idle)
		if m.rate(now) != c.rate || m.period() != c.period {
			t.Errorf("%s: %v/s, period %v s; want %v/s, %v s", c.name, m.rate(now), m.period(), c.rate, c.period)
		}
	}
}
