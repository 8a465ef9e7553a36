package cmdresults

import (
	"testing"

	"callboard/cmd/callboard/internal/experiments/experiment"
)

func TestNarrowIntervalGetsMoreDecimals(t *testing.T) {
	for want, interval := range map[Formatted]experiment.Interval{
		"1.7 [1.2, 2.2]":       {1.2, 2.2},
		"1.70 [1.66, 1.74]":    {1.66, 1.74},
		"1.700 [1.696, 1.704]": {1.696, 1.704},
		"1.7 [1.7, 1.7]":       {1.7, 1.7},
	} {
		if got := estimateText(experiment.Estimate{Mean: new(1.7), Interval: &interval}, 1); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
