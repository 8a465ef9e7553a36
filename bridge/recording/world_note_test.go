package recording_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording"
	"callboard/internal/problem"
)

func TestLogWithoutItsArchiveKeepsParametersAndWarns(t *testing.T) {
	want := recording.Parameters{"i1-room": {"X": "1 2"}}
	var log bytes.Buffer
	w, err := recording.NewLogWriter(&log)
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "best.log")
	if err := errors.Join(w.BeginPart(""), w.NoteWorld(world.WithParameters(want)), w.Close(), os.WriteFile(name, log.Bytes(), 0o666)); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, "callboard-world") && len(strings.Fields(line)) != 3 {
			t.Errorf("Player's reader may take %q for a version", line)
		}
	}
	f, err := recording.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if got, err := f.Parameters(); err != nil || !cmp.Equal(got, want) {
		t.Errorf("the parameters are %v, %v", got, err)
	}
	_, err = f.World()
	if p, ok := errors.AsType[*problem.Problem](err); !ok || !p.Warning || !strings.HasPrefix(p.Message, "best.world.zip is missing") {
		t.Errorf("World returns %v, want a warning about the archive", err)
	}
}
