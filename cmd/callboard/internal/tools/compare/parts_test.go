package main

import (
	"math"
	"testing"
)

func TestPerReadingUsesTheGivenControl(t *testing.T) {
	all := figures{
		{Metric: "processor time of all", Value: 0.25},
		{Metric: "processor time of the robots (control run)", Value: 0.2},
		{Metric: "scans sent per second", Value: 10_000},
	}
	if got := all.perReading(0.05); math.Abs(got-20) > 1e-9 {
		t.Errorf("got %v µs, want 20", got)
	}
	if got := all[:2].perReading(0.05); !math.IsNaN(got) {
		t.Errorf("got %v µs without a rate, want NaN", got)
	}
}
