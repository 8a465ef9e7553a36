package replay_test

import (
	"testing"
	"time"

	"callboard/bridge/recording/replay"
)

func TestCueRange(t *testing.T) {
	r, err := replay.New(replay.Config{Sources: []replay.Source{source(t, "a.log", logText(t, every(6665, 100, 1, 11)...))}})
	if err != nil {
		t.Fatal(err)
	}
	if r.Cue(5) == nil || r.Cue(111) == nil {
		t.Error("a time outside the recording was accepted")
	}
	if err := r.Cue(104); err != nil || r.Progress().At != 4*time.Second {
		t.Errorf("got %v, %+v; want 4 s into the recording", err, r.Progress())
	}
}
