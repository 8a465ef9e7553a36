package record_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"

	"callboard/bridge/record"
	"callboard/player/run"
)

func TestUncountedLossIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	r := recorder(t, record.Config{
		Output: "a.log", Create: func(string) (record.File, error) { return &disk{}, nil }, Logger: slog.New(slog.NewTextHandler(&log, nil)),
		Source: func(_ context.Context, put func(*run.Record)) error {
			put(up(sonar("r0", 6665)))
			for range 2 {
				put(&run.Record{Kind: run.Lost, Robot: "r0"})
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
