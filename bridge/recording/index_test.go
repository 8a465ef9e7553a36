package recording_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"testing"

	"callboard/bridge/recording"
	"callboard/internal/mcap"
	"callboard/internal/problem"
	"callboard/internal/testing/studytest"
	"callboard/player"
	"callboard/player/iface"

	"github.com/google/go-cmp/cmp"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func asJSON(x *recording.Index) (tree any) {
	must(0, json.Unmarshal(must(json.Marshal(x)), &tree))
	return tree
}

func TestStoredIndexEqualsAFreshOne(t *testing.T) {
	for seed := range uint64(60) {
		content := studytest.MCAP(studytest.Config{Seed: seed, Worlds: 1 + int(seed%3), Steps: 300, Faults: float64(seed%4) / 100, HasArrivals: seed%5 < 2})
		stored := open(t, "a.mcap", content).KnownIndex()
		unindexed := open(t, "a.mcap", studytest.WithoutIndex(content))
		if stored == nil || unindexed.KnownIndex() != nil {
			t.Fatalf("seed %d: expected an index only in the file as it was written", seed)
		}
		if diff := cmp.Diff(asJSON(must(unindexed.Index(t.Context()))), asJSON(stored)); diff != "" {
			t.Fatalf("seed %d (-fresh +stored):\n%s", seed, diff)
		}
	}
}

// rewritten copies a file as another tool does, with its metadata, but only the messages before a log time in ns.
func rewritten(content []byte, end uint64) []byte {
	summary := must(mcap.ReadSummary(bytes.NewReader(content), int64(len(content)), "a"))
	var out bytes.Buffer
	w := must(mcap.NewWriter(mcap.WriterConfig{W: &out}))
	ids := map[uint16]uint16{}
	for id, c := range summary.Channels() {
		copied := *c
		copied.SchemaID = must(w.AddSchema(*summary.Schema(c.SchemaID)))
		ids[id] = must(w.AddChannel(copied))
	}
	messages := summary.Select(mcap.Selection{To: end})
	defer messages.Close()
	for m, err := messages.Next(); err != io.EOF; m, err = messages.Next() {
		copied := *must(m, err)
		copied.ChannelID = ids[m.ChannelID]
		must(0, w.Write(copied))
	}
	for _, x := range summary.Metadata {
		must(0, w.WriteMetadata(*must(summary.ReadMetadata(x))))
	}
	must(0, w.Close())
	return out.Bytes()
}

func TestChangedFileIsIndexedAfresh(t *testing.T) {
	content := studytest.MCAP(studytest.Config{Seed: 1, Worlds: 1, Steps: 400, StepsPerTrial: 100})
	summary := must(mcap.ReadSummary(bytes.NewReader(content), int64(len(content)), "a"))
	middle := summary.Chunks[15]
	damaged := slices.Clone(content)
	damaged[middle.Offset+middle.Length-9] ^= 0xff
	for name, c := range map[string]struct {
		content []byte
		last    float64
	}{
		"cut":       {content[:middle.Offset], 15},
		"rewritten": {rewritten(content, 15e9), 15},
		"damaged":   {damaged, 40},
	} {
		f := open(t, "a.mcap", c.content)
		if f.KnownIndex() != nil {
			t.Errorf("%s: the stored index is used", name)
		}
		if last := must(f.Survey(t.Context(), nil)).Last; last != c.last {
			t.Errorf("%s: the last stamp is %v; expected %v", name, last, c.last)
		}
	}
}

func TestStoredIndexSparesTheMessages(t *testing.T) {
	content := studytest.MCAP(studytest.Config{Worlds: 2, Steps: 3000})
	f, reader := studytest.Open(content)
	if survey := must(f.Survey(t.Context(), nil)); survey.Messages != 8*3000 || len(survey.Usable) != 8 {
		t.Errorf("the survey has %d messages of %d devices", survey.Messages, len(survey.Usable))
	}
	if read := reader.Count.Load(); read > int64(len(content))/8 {
		t.Errorf("%d of %d bytes were read", read, len(content))
	}
}

func FuzzStoredIndex(f *testing.F) {
	content := studytest.MCAP(studytest.Config{Seed: 3, Worlds: 2, Steps: 30, StepsPerTrial: 10})
	start := bytes.LastIndex(content, []byte(`{"version":`))
	f.Add(uint16(0), []byte("{"))
	f.Add(uint16(bytes.Index(content[start:], []byte(`"epochs"`))), []byte(`"epochs":{"w0":[9`))
	f.Add(uint16(bytes.Index(content[start:], []byte(`"number":0`))), []byte(`"number":7`))
	f.Fuzz(func(t *testing.T, offset uint16, text []byte) {
		changed := slices.Clone(content)
		copy(changed[min(start+int(offset), len(changed)):], text)
		file := open(t, "a.mcap", changed)
		x, err := file.Index(t.Context())
		if err != nil {
			return
		}
		for _, segment := range x.Segments {
			segment.In(file)
			r, err := file.Reader(recording.Options{Segment: segment})
			for err == nil || errors.As(err, new(*problem.Problem)) {
				_, err = r.Next()
			}
		}
	})
}

func TestReplaySkipsNothingIfADeviceLags(t *testing.T) {
	for lag, wantsSkips := range map[float64]bool{0.5: true, 2: false} {
		var out bytes.Buffer
		w := must(recording.NewMCAPWriter(recording.MCAPConfig{W: &out, Plain: true}))
		for second := range 100 {
			for i := range 2 {
				d := &player.Device{Robot: "a", Addr: player.Addr{Interf: player.InterfacePosition2D, Index: uint16(i)}}
				header := player.Header{Addr: d.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: float64(second) - float64(i)*lag}
				must(0, w.Write(&recording.Record{Kind: recording.Data, Robot: "a", Device: d, Header: header, Payload: &iface.Position2DData{}}))
			}
			must(0, w.Flush())
		}
		must(0, w.Close())
		if skips := must(open(t, "a.mcap", out.Bytes()).Survey(t.Context(), nil)).SkipsBefore(90); (skips != nil) != wantsSkips {
			t.Errorf("with a lag of %v s, skipping is %v", lag, skips != nil)
		}
	}
}

func TestContinuedSessionKeepsItsDown(t *testing.T) {
	f := open(t, "a.mcap", studytest.MCAP(studytest.Config{Worlds: 1, Steps: 1}))
	var kinds []recording.Kind
	divider := recording.NewDivider(func(_ *recording.Segment, rec *recording.Record) { kinds = append(kinds, rec.Kind) })
	divider.Enter(must(f.Index(t.Context())).Follow(f))
	base := &player.Device{Robot: "r0", World: "w0"}
	for _, rec := range []recording.Record{{Kind: recording.Up}, {Kind: recording.Data, Device: base}, {Kind: recording.Up, Continued: true}, {Kind: recording.Down}} {
		rec.Robot = base.Robot
		rec.World = base.World
		divider.Take(&rec)
	}
	if !slices.Contains(kinds, recording.Down) {
		t.Errorf("the trial has got only %v", kinds)
	}
}
