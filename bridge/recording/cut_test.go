package recording_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording"
	"callboard/internal/testing/systemtest"
	"callboard/player"
	"callboard/player/iface"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sample is a message's time and what its session knew when it arrived.
type sample struct {
	Time          float64
	World, Player string
	Device        *player.Device
}

// changingRun records a ranger and a laser for 10 s. The ranger's description
// changes at 4 s and changes back at 7 s.
func changingRun(t *testing.T) (file []byte, samples []sample) {
	first, second, laser := fullDevice(t), fullDevice(t), fullDevice(t)
	second.Config.MaxRange, second.Annotation.MinRange = 30, 0.1
	laser.Interf, laser.Config = player.InterfaceLaser, nil
	var out bytes.Buffer
	w, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out, Plain: true})
	noError(t, err)
	var now int64
	write := func(rec recording.Record) {
		rec.Robot, rec.World, rec.Player, rec.Logged = first.Robot, first.World, "lab:6665", time.Unix(now, 0)
		if rec.Kind == recording.Data {
			rec.Header = player.Header{Addr: rec.Device.Addr, Type: player.Data, Subtype: 1, Timestamp: float64(now)}
			samples = append(samples, sample{float64(now), rec.World, rec.Player, rec.Device})
		}
		noError(t, w.Write(&rec))
	}
	ranger := first
	write(recording.Record{Kind: recording.Up, Devices: []*player.Device{laser, ranger}})
	for now = 1; now <= 10; now++ {
		if next := map[int64]*player.Device{4: second, 7: first}[now]; next != nil {
			ranger = next
			write(recording.Record{Kind: recording.Known, Device: ranger})
		}
		write(recording.Record{Kind: recording.Data, Device: ranger, Payload: &iface.RangerDataRange{Ranges: []float64{1, 2}}})
		write(recording.Record{Kind: recording.Data, Device: laser, Payload: &iface.LaserData{Ranges: []float32{1, 2}}})
	}
	noError(t, w.Close())
	return out.Bytes(), samples
}

// samplesOf reads a run as a session does. Every device must be in the Up.
func samplesOf(t *testing.T, f *recording.File) (samples []sample) {
	r, err := f.Reader(recording.Options{})
	noError(t, err)
	defer r.Close()
	devices := map[player.Addr]*player.Device{}
	for {
		rec, err := r.Next()
		if err == io.EOF {
			return samples
		}
		noError(t, err)
		for _, d := range rec.Devices {
			devices[d.Addr] = d
		}
		switch {
		case rec.Kind == recording.Known && devices[rec.Device.Addr] != nil:
			devices[rec.Device.Addr] = rec.Device
		case rec.Kind == recording.Data:
			samples = append(samples, sample{rec.Header.Timestamp, rec.World, rec.Player, devices[rec.Device.Addr]})
		}
	}
}

func TestCutByOfficialLibrary(t *testing.T) {
	library := systemtest.NodePackages(t)
	file, all := changingRun(t)
	dir := t.TempDir()
	input := filepath.Join(dir, "whole.mcap")
	noError(t, os.WriteFile(input, file, 0o666))
	type cut struct {
		Output, Topics string
		From           float64
		Options        map[string]bool
	}
	var cuts []cut
	for _, off := range []string{"nothing", "useChunks", "useChunkIndex", "useMessageIndex", "useStatistics", "repeatChannels", "repeatSchemas"} {
		for _, topics := range []string{"", "ranger", "player"} {
			for _, from := range []float64{0, 2, 4, 5, 10} {
				name := fmt.Sprintf("without-%s-topics-%s-from-%v", off, topics, from)
				cuts = append(cuts, cut{filepath.Join(dir, name), topics, from, map[string]bool{off: false}})
			}
		}
	}
	arguments, err := json.Marshal(cuts)
	noError(t, err)
	systemtest.RunNode(t, "testdata/cut.mjs", library, input, string(arguments))
	for _, c := range cuts {
		t.Run(filepath.Base(c.Output), func(t *testing.T) {
			data, err := os.ReadFile(c.Output)
			noError(t, err)
			f, topics := open(t, "x.mcap", data), regexp.MustCompile(c.Topics)
			want := slices.DeleteFunc(slices.Clone(all), func(s sample) bool {
				return s.Time < c.From || !topics.MatchString(s.Device.Interf.String()+"/player")
			})
			if diff := cmp.Diff(want, samplesOf(t, f), same); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(told(t, f, recording.Options{}), toldByBlocks(t, f, recording.BlockOptions{})); diff != "" {
				t.Errorf("(-reader +blocks):\n%s", diff)
			}
		})
	}
}

func TestLogKeepsChangingDescriptions(t *testing.T) {
	recording, want := changingRun(t)
	log := logOf(t, open(t, "x.mcap", recording))
	if diff := cmp.Diff(want, samplesOf(t, open(t, "x.log", log)), same); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
