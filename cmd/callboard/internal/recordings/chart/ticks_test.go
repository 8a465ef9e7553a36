//go:build !quick

package chart

import (
	"slices"
	"testing"
)

func TestNarrowRangeHasDistinctLabels(t *testing.T) {
	var labels []string
	for _, tick := range newPlot("").Y.Tick.Marker.Ticks(0.9973, 1.0477) {
		if !tick.IsMinor() {
			labels = append(labels, tick.Label)
		}
	}
	if want := []string{"1", "1.02", "1.04"}; !slices.Equal(labels, want) {
		t.Errorf("got %q, want %q", labels, want)
	}
}
