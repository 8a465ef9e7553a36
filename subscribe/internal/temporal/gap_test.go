package temporal

import (
	"math"
	"testing"
)

func TestInterruptionReachesAStandby(t *testing.T) {
	w := &Window{Function: Max, Far: 2e6}
	for _, until := range []float64{math.Inf(-1), 4e6, 5e6, 7e6, math.Inf(1)} {
		var active, standby Series
		active.Add(w, 5e6, 1, 0, unlimited{})
		active.Interrupt(until)
		if !standby.Decode(active.Encode(), unlimited{}) {
			t.Fatal("the series was refused")
		}
		for _, at := range []float64{5e6, 5e6 + 1, 7e6, 7e6 + 1} {
			if got, want := standby.IsInterrupted(at), at <= until; got != want {
				t.Errorf("interrupted until %v: the standby says %v at %v", until, got, at)
			}
		}
	}
}
