package bench

import "testing"

func TestFleetFigures(t *testing.T) {
	got := map[string]float64{}
	if err := matchFleet(t.Context(), 100, func(r Result) { got[r.Metric] = r.Value }); err != nil {
		t.Fatal(err)
	}
	// Robots meet now and then, but most of the 1,000 poses a second change nothing.
	if n := got["notifications"]; n < 5 || n > 100 || got["cores"] <= 0 {
		t.Errorf("figures: %v", got)
	}
}
