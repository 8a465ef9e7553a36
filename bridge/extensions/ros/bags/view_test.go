package bags_test

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/player"
)

// sensorReadings describes the readings of a bag, other than those of topic devices.
func sensorReadings(t *testing.T, name string, o recording.Options, withFrames bool) (all []string) {
	r, err := openedBag(t, name).Reader(o)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for {
		rec, err := r.Next()
		switch {
		case err == io.EOF:
			return all
		case errors.As(err, new(*problem.Problem)):
		case err != nil:
			t.Fatal(err)
		case rec.Kind == recording.Data && rec.Device.Interf != player.InterfaceTopic:
			text := fmt.Sprint(rec.Robot, rec.World, rec.Header, rec.Logged.UnixNano(), rec.Payload, rec.Device.MinRange())
			if withFrames {
				text += fmt.Sprint(rec.Device.Annotation)
			}
			all = append(all, text)
		}
	}
}

func TestBagOptionsChangeNoReading(t *testing.T) {
	names, err := filepath.Glob("../../../../testdata/bags/*.[bm][ac]*")
	if err != nil || len(names) == 0 {
		t.Fatalf("no bags: %v", err)
	}
	for _, name := range names {
		if diff := cmp.Diff(sensorReadings(t, name, recording.Options{}, false), sensorReadings(t, name, recording.Options{SkipFrames: true}, false)); diff != "" {
			t.Errorf("%s without frames: %s", name, diff)
		}
		if diff := cmp.Diff(sensorReadings(t, name, recording.Options{}, true), sensorReadings(t, name, recording.Options{Topics: allTopics}, true)); diff != "" {
			t.Errorf("%s with all topics: %s", name, diff)
		}
	}
}

// The full survey of this bag finds invalid transforms.
func TestSkipFramesLeavesOutTF(t *testing.T) {
	for _, skip := range []bool{false, true} {
		r, err := openedBag(t, "../../../../testdata/bags/zero-quaternion.mcap").Reader(recording.Options{SkipFrames: skip})
		if err != nil {
			t.Fatal(err)
		}
		if _, warning := r.Next(); (warning == nil) != skip {
			t.Errorf("with SkipFrames %v, the first warning is %v", skip, warning)
		}
		r.Close()
	}
}

// Unwanted values are skipped without decoding them, which must change no time or subtype.
func TestUnwantedPayloadsChangeNoHeader(t *testing.T) {
	headers := func(o recording.Options) (all []player.Header) {
		r, err := openedBag(t, "../../../../testdata/bags/sensors.bag").Reader(o)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		for {
			rec, err := r.Next()
			switch {
			case err == io.EOF:
				return all
			case err == nil && rec.Kind == recording.Data:
				all = append(all, rec.Header)
			case err != nil && !errors.As(err, new(*problem.Problem)):
				t.Fatal(err)
			}
		}
	}
	want := headers(recording.Options{})
	if !slices.ContainsFunc(want, func(h player.Header) bool { return h.Interf == player.InterfaceIMU }) {
		t.Fatal("the bag has no IMU")
	}
	nothing := func(*player.Device, uint8) bool { return false }
	if diff := cmp.Diff(want, headers(recording.Options{Want: nothing, SkipFrames: true})); diff != "" {
		t.Error(diff)
	}
}
