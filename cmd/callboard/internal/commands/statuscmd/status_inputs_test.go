package statuscmd

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/node"
	"callboard/bridge/robots"
)

func TestStatusWarnings(t *testing.T) {
	robot := func(reason string) []node.Robot {
		return []node.Robot{{Robot: robots.Robot{Robot: "r0", Skipped: map[string]uint64{reason: 3}}}}
	}
	for _, tt := range []struct {
		registry string // of b2
		robots   []node.Robot
		want     string
	}{
		{"b1", robot("part_of_scan"), "[]"},
		{"", nil, "[]"}, // it did not answer
		{"b2", nil, "(b1 uses b1, b2 uses b2)"},
		{"b1", robot("no_geometry"), "r0 3 messages produced no reading: the device's geometry"},
		{"b1", robot("bad_payload"), "the payload did not fit"},
	} {
		brokers := []node.Broker{{ID: "b1", Registry: "b1"}, {ID: "b2", Registry: tt.registry}}
		if got := fmt.Sprint(warningTable(brokers, tt.robots).Rows); !strings.Contains(got, tt.want) {
			t.Errorf("got %s, want %s", got, tt.want)
		}
	}
}
