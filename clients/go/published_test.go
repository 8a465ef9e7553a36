package callboard

import (
	"math"
	"testing"
)

func TestNullInCustomAndProximity(t *testing.T) {
	var n Notification
	n.Interface, n.Reading = "custom", []byte(`{"heat":null,"door":"open"}`)
	if r, ok := n.Custom(); !ok || !math.IsNaN(r["heat"].(float64)) || r["door"] != "open" {
		t.Errorf("custom: %v, %v", r, ok)
	}
	n.Interface, n.Reading = "proximity", []byte(`{"x":1,"nearest":{"distance":null,"robot":"","bearing":null}}`)
	if r, ok := n.Proximity(); !ok || r.X != 1 || !math.IsInf(r.Nearest.Distance, 1) || !math.IsNaN(r.Nearest.Bearing) {
		t.Errorf("proximity: %v, %v", r, ok)
	}
	if _, ok := n.Custom(); ok {
		t.Error("a proximity reading was taken for a custom one")
	}
}
