package player

import (
	"math"
	"testing"
)

func TestRingLimits(t *testing.T) {
	sonar, ranger := Addr{Interf: InterfaceSonar}, Addr{Interf: InterfaceRanger}
	declared := &RangerConfig{MinRange: 0.2, MaxRange: 5}
	none := math.Inf(1)
	for _, c := range []struct {
		name       string
		device     Device
		sent, want float64
	}{
		{"rflex, not fired", Device{Addr: sonar}, -0.001, none},
		{"aiotosonar, missing input", Device{Addr: sonar}, 0, none},
		{"p2os, uninitialized", Device{Addr: sonar}, 4.6e-41, none},
		{"sonartoranger", Device{Addr: ranger, Config: &RangerConfig{}}, 0, none},
		{"hemisson, contact", Device{Addr: ranger}, 1e-11, 1e-11},
		{"rflex IR, too close", Device{Addr: Addr{Interf: InterfaceIR}}, 0, 0},
		{"below the declared minimum", Device{Addr: ranger, Config: declared}, 0.1, 5},
		{"stage, contact", Device{Addr: ranger, Config: declared, Driver: "stage"}, 0, 0},
		{"configured minimum", Device{Addr: sonar, Annotation: Annotation{HasMinRange: true}}, 0, 0},
	} {
		if got, _ := c.device.RingLimits().Clean(c.sent); got != c.want {
			t.Errorf("%s: %v m counts as %v, want %v", c.name, c.sent, got, c.want)
		}
	}
}
