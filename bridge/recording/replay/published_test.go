package replay_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/player"
	"callboard/player/iface"
)

func TestPublishedRobotsShareNoPort(t *testing.T) {
	var out bytes.Buffer
	w, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out})
	for _, name := range []string{"button", "door"} {
		d := &player.Device{Addr: player.Addr{Interf: player.InterfaceCustom}, Robot: name, Annotation: player.Annotation{Published: true}}
		header := player.Header{Addr: d.Addr, Type: player.Data, Subtype: 1, Timestamp: 1}
		err = errors.Join(err,
			w.Write(&recording.Record{Kind: recording.Up, Robot: name, Logged: time.Unix(1, 0), Devices: []*player.Device{d}}),
			w.Write(&recording.Record{Kind: recording.Data, Robot: name, Logged: time.Unix(1, 0), Device: d, Header: header, Payload: &iface.CustomData{}}))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	r, err := replay.New(replay.Config{Sources: []replay.Source{source(t, "run.mcap", out.Bytes())}})
	if err != nil {
		t.Fatal(err)
	}
	if got := len(r.Ports()); got != 2 {
		t.Errorf("got %d ports, want 2", got)
	}
}
