package recording_test

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording"
	"callboard/player"
	"callboard/player/iface"
)

// What a broker told and no message was made of is listed.
func TestObjects(t *testing.T) {
	var b bytes.Buffer
	w, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &b})
	if err != nil {
		t.Fatal(err)
	}
	for _, rec := range []recording.Record{
		{Kind: recording.Data, Robot: "r0", Header: player.Header{Addr: player.Addr{Interf: player.InterfaceOpaque}}, Object: []byte(`{}`)},
		{Kind: recording.Data, Robot: "r0", Header: player.Header{Addr: player.Addr{Interf: player.InterfacePower}, Type: player.Data, Subtype: 1}, Payload: &iface.PowerData{}, Object: []byte(`{}`)},
	} {
		if err := w.Write(&rec); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	f, err := recording.New(recording.Config{R: bytes.NewReader(b.Bytes()), Size: int64(b.Len())})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"/r0/opaque/0/reading"}, f.Objects()); diff != "" {
		t.Error(diff)
	}
}
