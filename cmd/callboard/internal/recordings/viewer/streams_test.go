package viewer

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playerlog"
	"callboard/subscribe/protocol"
)

// withResets has a pose each second from 0 to 29 s, and resets at 10 and 20 s. Its x is the time.
func withResets(t *testing.T) replay.Source {
	t.Helper()
	var out bytes.Buffer
	w, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out})
	if err != nil {
		t.Fatal(err)
	}
	write := func(rec recording.Record) {
		rec.Robot = "r0"
		if err := w.Write(&rec); err != nil {
			t.Fatal(err)
		}
	}
	device := &player.Device{Robot: "r0", Addr: player.Addr{Robot: 6665, Interf: player.InterfacePosition2D}}
	write(recording.Record{Kind: recording.Up, Devices: []*player.Device{device}})
	for second := range 30 {
		if second == 10 || second == 20 {
			device = new(*device)
			device.Annotation.Trial++
			write(recording.Record{Kind: recording.Known, Device: device})
		}
		header := player.Header{Addr: device.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: float64(second)}
		write(recording.Record{Kind: recording.Data, Device: device, Header: header, Payload: &iface.Position2DData{Pos: iface.Pose2D{Px: float64(second)}}})
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	f, err := recording.New(recording.Config{R: bytes.NewReader(out.Bytes()), Size: int64(out.Len()), Name: "resets.mcap"})
	if err != nil {
		t.Fatal(err)
	}
	survey, err := f.Survey(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return replay.Source{File: f, Survey: survey}
}

func TestChangesAreOneStreamAcrossResets(t *testing.T) {
	v := viewerOf(t, replay.Config{Sources: []replay.Source{withResets(t)}})
	if trials, err := v.findTrials(t.Context()); err != nil || len(trials) != 3 {
		t.Fatalf("got %d trials and %v, want 3", len(trials), err)
	}
	expectChanges(t, v, []float64{0, 5, 15})
}

func TestARestartRepeatsNoState(t *testing.T) {
	sources := []replay.Source{logged(t, func(w *playerlog.Writer) {
		for i := range 30 {
			writePose(t, w, float64(i%10), float64(i))
		}
	})}
	expectChanges(t, viewerOf(t, replay.Config{Sources: sources}), []float64{0, 5, 5})
}

// expectChanges checks the three timestamps at which x starts, reaches 5 and reaches 15.
func expectChanges(t *testing.T, v *Viewer, want []float64) {
	t.Helper()
	const changes = `{"id": "a", "condition": "position.x >= 5 && position.x < 15", "trigger": "change"}`
	answer, err := v.matches(t.Context(), []byte(`{"at": 29, "until": 60, "subscriptions": [`+changes+`]}`))
	if err != nil {
		t.Fatal(err)
	}
	var times []float64
	for _, p := range answer.(*excerpt).Notifications {
		times = append(times, p.Notification.Time)
	}
	if !slices.Equal(times, want) {
		t.Errorf("changes at %v, want %v", times, want)
	}
	if answer, err = v.found(t.Context(), []byte(changes)); err != nil {
		t.Fatal(err)
	}
	if got := string(protocol.AppendJSON(nil, answer)); !strings.Contains(got, `"notifications":3,`) {
		t.Errorf("found %s, want 3 notifications", got)
	}
}
