package frame

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay"
)

// TestCostsOnly: a link state that is like its broker's last but for the costs is short, and each
// arrives as it was.
func TestCostsOnly(t *testing.T) {
	near, other := []overlay.BrokerID{"b2", "b3"}, []overlay.BrokerID{"b2"}
	e, d := NewEncoder(), NewDecoder()
	for i, tt := range []struct {
		overlay.LinkState
		short bool
	}{
		{overlay.LinkState{Broker: "b1", Number: 1e15, Neighbours: near, URL: "ws://b1"}, false},
		{overlay.LinkState{Broker: "b1", Number: 1e15 + 1, Neighbours: near, URL: "ws://b1", Costs: []overlay.Cost{4, 400}}, true},
		{overlay.LinkState{Broker: "b4", Number: 1e15 + 2, Neighbours: near, URL: "ws://b1"}, false},
		{overlay.LinkState{Broker: "b1", Number: 1e15 + 3, Neighbours: near, URL: "ws://b1"}, true},
		{overlay.LinkState{Broker: "b1", Number: 1e15 + 2, Neighbours: near, URL: "ws://b1"}, false},
		{overlay.LinkState{Broker: "b1", Number: 1e15 + 4, Neighbours: near, URL: "ws://b9"}, false},
		{overlay.LinkState{Broker: "b1", Number: 1e15 + 5, Neighbours: other, URL: "ws://b9"}, false},
		{overlay.LinkState{Broker: "b1", Number: 1e15 + 6, Neighbours: other, URL: "ws://b9", Costs: []overlay.Cost{8}}, true},
	} {
		want := []overlay.Message{&tt.LinkState}
		b, err := e.Append(nil, want)
		if err != nil || len(b) < 12 != tt.short {
			t.Errorf("state %d takes %d bytes (%v)", i, len(b), err)
		}
		got, err := d.Decode(b)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("state %d (%v), -want +got:\n%s", i, err, diff)
		}
	}
	if _, err := d.Decode([]byte("\x81\x83\x62b7\x01\xf6")); err == nil || !strings.Contains(err.Error(), `"b7", which were not defined`) {
		t.Errorf("costs of an unknown broker: %v", err)
	}
}

// TestStatesAreBounded: an end remembers those of so many brokers only.
func TestStatesAreBounded(t *testing.T) {
	all := states{}
	for i := range 2 * maxStates {
		all.keep(&overlay.LinkState{Broker: overlay.BrokerID(fmt.Sprint(i)), Neighbours: []overlay.BrokerID{"b1"}})
	}
	if len(all) != maxStates {
		t.Errorf("%d are kept", len(all))
	}
}
