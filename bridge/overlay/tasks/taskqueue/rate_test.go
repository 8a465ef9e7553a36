package taskqueue

import (
	"testing"

	"callboard/bridge/overlay/base"
)

// A rate is of the last ten whole seconds.
func TestRate(t *testing.T) {
	const began, second = 1000 * base.Instant(base.Second), base.Instant(base.Second)
	var r Rate
	for now := began; now < began+20*second; now += second / 4 {
		r.Count(now)
	}
	for _, c := range []struct {
		at   base.Instant
		want float64
	}{{19, 4}, {20, 4}, {25, 2}, {29, 0.4}, {30, 0}, {1000, 0}} {
		if got := r.At(began + c.at*second + second*9/10); got != c.want {
			t.Errorf("in second %d it is %v, expected %v", c.at, got, c.want)
		}
	}
}
