package frame

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay/api"
)

// TestCostsOnly: a link state that is like its broker's last but for the costs is short, and each
// arrives as it was.
func TestCostsOnly(t *testing.T) {
	near, other := []api.BrokerID{"b2", "b3"}, []api.BrokerID{"b2"}
	e, d := NewEncoder(), NewDecoder()
	for i, tt := range []struct {
		api.LinkState
		short bool
	}{
		{api.LinkState{Broker: "b1", Number: 1e15, Neighbours: near, URL: "ws://b1"}, false},
		{api.LinkState{Broker: "b1", Number: 1e15 + 1, Neighbours: near, URL: "ws://b1", Costs: []api.Cost{4, 400}}, true},
		{api.LinkState{Broker: "b4", Number: 1e15 + 2, Neighbours: near, URL: "ws://b1"}, false},
		{api.LinkState{Broker: "b1", Number: 1e15 + 3, Neighbours: near, URL: "ws://b1"}, true},
		{api.LinkState{Broker: "b1", Number: 1e15 + 2, Neighbours: near, URL: "ws://b1"}, false},
		{api.LinkState{Broker: "b1", Number: 1e15 + 4, Neighbours: near, URL: "ws://b9"}, false},
		{api.LinkState{Broker: "b1", Number: 1e15 + 5, Neighbours: other, URL: "ws://b9"}, false},
		{api.LinkState{Broker: "b1", Number: 1e15 + 6, Neighbours: other, URL: "ws://b9", Costs: []api.Cost{8}}, true},
	} {
		want := []api.Message{&tt.LinkState}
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
		all.keep(&api.LinkState{Broker: api.BrokerID(fmt.Sprint(i)), Neighbours: []api.BrokerID{"b1"}})
	}
	if len(all) != maxStates {
		t.Errorf("%d are kept", len(all))
	}
}
