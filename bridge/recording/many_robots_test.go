package recording_test

import (
	"strings"
	"testing"

	"callboard/bridge/recording"

	"github.com/google/go-cmp/cmp"
)

func TestResumedSessionLacksDeviceOfAnotherRobot(t *testing.T) {
	const log = `## Player version 3.1.1
## File version 0.3.0
## callboard {"event":"up","robot":"a","devices":[{"host":16777343,"port":6665,"device":"position2d:0"},{"host":16777343,"port":6665,"device":"position2d:1"}]}
## callboard {"event":"down","robot":"a"}
## callboard {"event":"up","robot":"b","devices":[{"host":16777343,"port":6665,"device":"position2d:1"}]}
1.000 16777343 6665 position2d 00 001 001 1 2 0 0 0 0 0
`
	f, err := recording.New(recording.Config{R: strings.NewReader(log), Size: int64(len(log)), Name: "moved.log"})
	if err != nil {
		t.Fatal(err)
	}
	r, err := f.Reader(recording.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var got []string
	for {
		rec, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		if rec.Kind == recording.Data {
			break
		}
		for _, d := range rec.Devices {
			got = append(got, rec.Robot+" "+d.Addr.String())
		}
	}
	want := []string{"a position2d:0", "a position2d:1", "b position2d:1", "a position2d:0"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
