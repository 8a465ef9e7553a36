package reset

import (
	"context"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/drive/sender"
)

// Brokers are claimed in turn, and before the old trial ends, so Stop must wait for nothing else.
func TestStopUsesNeitherSimulationNorReadings(t *testing.T) {
	var g Group
	g.Add(&Robot{Name: "r0", Start: Start{Model: "r0", World: &config.StartWorld{}}}, sender.Sender{})
	if stopped := g.Stop(t.Context(), func(context.Context, string) error { return nil }); stopped != 1 {
		t.Errorf("%d robots have stopped", stopped)
	}
}
