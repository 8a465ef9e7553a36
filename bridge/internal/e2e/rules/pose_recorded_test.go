package rules

import (
	"encoding/json"
	"testing"

	"callboard/bridge/config"
	"callboard/player"
)

// A query applies the robot's settings to a recording or clip again.
func TestRecordedPoseStaysCarried(t *testing.T) {
	live := player.Annotation{Source: player.SourceOrigin, Correction: player.Transform{X: 1}, Carried: true}
	encoded, err := json.Marshal(live)
	if err != nil {
		t.Fatal(err)
	}
	var recorded player.Annotation
	if err := json.Unmarshal(encoded, &recorded); err != nil {
		t.Fatal(err)
	}
	settings := config.Robot{Origin: []float64{-1, 0, 0}}
	if got := settings.Annotate(player.Addr{Interf: player.InterfacePosition2D}, recorded); got != live {
		t.Errorf("got %+v, want %+v", got, live)
	}
}
