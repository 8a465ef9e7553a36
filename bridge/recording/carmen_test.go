package recording_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/internal/testing/systemtest"
	"callboard/player/iface"
)

func TestCARMENPublicLogs(t *testing.T) {
	systemtest.Require(t)
	folder := systemtest.PublicData(t, "recordings") + "/"
	text, err := os.ReadFile(folder + "expected.json")
	if err != nil {
		t.Fatal(err)
	}
	type counts struct{ Scans, Near, Positions, Warnings int }
	var expected struct {
		Files map[string]struct {
			Lasers   map[string]counts
			Odometry map[string]int
		}
	}
	if err := json.Unmarshal(text, &expected); err != nil {
		t.Fatal(err)
	}
	for name, e := range expected.Files {
		if !strings.HasPrefix(name, "carmen/") {
			continue
		}
		var got, want counts
		for _, c := range e.Lasers {
			want.Scans, want.Near = want.Scans+c.Scans, want.Near+c.Near
		}
		if want.Positions = e.Odometry["ODOM"]; want.Positions == 0 {
			want.Positions = want.Scans // the scans supply the poses
		}
		if strings.Contains(name, "orebro") {
			want.Warnings = 1 // all its timestamps are 0
		}
		f, err := recording.Open(folder + name)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		r, err := f.Reader(recording.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for rec, err := r.Next(); err != io.EOF; rec, err = r.Next() {
			if p, ok := errors.AsType[*problem.Problem](err); ok && p.Warning {
				got.Warnings++
				continue
			} else if err != nil {
				t.Fatal(err)
			}
			switch p := rec.Payload.(type) {
			case *iface.Position2DData:
				got.Positions++
			case *iface.LaserData:
				if got.Scans++; slices.ContainsFunc(p.Ranges, func(r float32) bool { return r > 0 && r < 1 }) {
					got.Near++
				}
			}
		}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestCARMENTruncatedGzip(t *testing.T) {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	io.WriteString(z, "ODOM 1 0 0 0 0 0 1 h 1\nODOM 2 0 0 0 0 0 2 h 2\nODOM 3")
	z.Flush()
	s, err := file(t, packed.String()).Survey(t.Context(), nil)
	if err != nil || s.Messages != 2 || s.Problems != 1 || !s.FirstProblem.Ends || s.FirstProblem.Line != 3 {
		t.Errorf("got %+v, %v; want 2 messages and an end in line 3", s, err)
	}
}
