package recorder_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"

	"callboard/bridge/recording"
	"callboard/bridge/recording/recorder"
)

func TestUncountedLossIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	r := newRecorder(t, recorder.Config{
		Output: "a.log", Create: func(string) (recorder.File, error) { return &disk{}, nil }, Logger: slog.New(slog.NewTextHandler(&log, nil)),
		Source: func(_ context.Context, put func(*recording.Record)) error {
			put(up(sonar("r0", 6665)))
			for range 2 {
				put(&recording.Record{Kind: recording.Lost, Robot: "r0"})
			}
			return nil
		},
	})
	if err := r.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if strings.Count(log.String(), "unknown number") != 1 {
		t.Errorf("logged %q, want one warning", &log)
	}
}
