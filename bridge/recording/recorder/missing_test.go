package recorder

import (
	"context"
	"path/filepath"
	"slices"
	"testing"

	"callboard/bridge/recording"
)

func TestDropsAtTheEndAreMarked(t *testing.T) {
	name := filepath.Join(t.TempDir(), "run.log")
	var r *Recorder
	r, err := New(Config{Output: name, Source: func(_ context.Context, put func(*recording.Record)) error {
		put(&recording.Record{Kind: recording.Up, Robot: "r0"})
		r.config.QueueBytes = -1 // the disk is too slow from now on
		put(&recording.Record{Kind: recording.Data, Robot: "r0"})
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	f, err := recording.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if survey, err := f.Survey(t.Context(), nil); err != nil || !slices.ContainsFunc(survey.Losses, func(l recording.Loss) bool { return l.Messages == 1 }) {
		t.Errorf("the survey is %+v (%v), want 1 lost message", survey, err)
	}
}
