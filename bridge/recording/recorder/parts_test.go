package recorder_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/recording"
	"callboard/bridge/recording/recorder"
)

// The first part names the next one, even if that has been deleted.
func TestFirstPartNamesNext(t *testing.T) {
	for _, ending := range []string{".log", ".mcap"} {
		name := filepath.Join(t.TempDir(), "a"+ending)
		r := newRecorder(t, recorder.Config{
			Output: name, RotateSize: 20_000,
			Source: func(_ context.Context, put func(*recording.Record)) error {
				d := sonar("r0", 6665)
				put(up(d))
				for i := range 3000 {
					put(ping(d, i))
				}
				return nil
			},
		})
		if err := r.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		next := recording.PartName(name, 2)
		if err := os.Remove(next); err != nil {
			t.Fatal(err)
		}
		f, err := recording.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if p := f.Incomplete(); p != nil {
			t.Errorf("the file itself is intact, got %v", p)
		}
		recording.JoinParts(f)
		if p := f.Incomplete(); p == nil || !strings.Contains(p.Message, next) {
			t.Errorf("got %v, want a warning that names %s", p, next)
		}
	}
}
